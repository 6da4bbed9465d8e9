// The types of the modules that the Worker's bundler supplies (control-plane/local/bundle/bundle.node.ts).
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
