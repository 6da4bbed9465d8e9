// What the bundler of the Worker (control-plane/local/bundle/bundle.node.ts) hands over as values.
declare module "*.mmdb" {
  const data: ArrayBuffer;
  export default data;
}
/** The compiled configuration (config/version/compiled.ts). Absent in scripts for the local run. */
declare module "meridian:configuration" {
  const text: string | undefined;
  export default text;
}
/** The dashboard, one HTML document. */
declare module "meridian:dashboard" {
  const text: string;
  export default text;
}
