// Packages from a private S3 bucket, and channels that redirect to their newest release.

import { type ConfigInput, defineConfig } from "meridian";

const files = {
  key: { query: "none" },
  ttl: { edgeSeconds: 86_400, byStatus: { 404: 300 } },
  actions: { cors: { origins: "any" } },
} satisfies Partial<ConfigInput["routes"][number]>;

export default defineConfig({
  origins: {
    packages: {
      url: "https://amzn-s3-demo-bucket1.s3.us-east-1.amazonaws.com",
      s3: { region: "us-east-1", accessKeyId: "S3_KEY_ID", secretAccessKey: "S3_SECRET" },
    },
    // Only a bucket's website endpoint sends redirects. It is public, and has no https.
    channels: { url: "http://amzn-s3-demo-bucket2.s3-website-us-east-1.amazonaws.com" },
    repository: { url: "https://code.example.com" },
  },
  regions: { enam: {}, weur: {}, apac: {} },
  controlHost: "cdn-control.example.com",
  routes: [
    {
      ...files,
      name: "registry",
      match: { hosts: ["channels.example.com"], paths: ["/registry.json"] },
      origin: "repository",
      actions: { ...files.actions, rewrite: [{ from: "/registry.json", to: "/raw/main/registry.json" }] },
    },
    { ...files, name: "channels", match: { hosts: ["channels.example.com"] }, origin: "channels" },
    {
      ...files,
      name: "packages",
      origin: "packages",
      actions: { ...files.actions, request: { set: { "x-amz-request-payer": "requester" } } },
    },
  ],
});
