// The binding through which shards reach Cloudflare Images. The edge and the tools both need its name.
// It stands apart from the settings of images, because their schema would load zod at every isolate's start.

/** The name of Cloudflare Images' binding in the wrangler file. */
export const IMAGES_BINDING = "IMAGES";
