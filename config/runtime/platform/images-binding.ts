// The binding through which shards reach Cloudflare Images. The edge and the tools both need its name.
// It stands apart from the settings of images, because their schema would load zod at every isolate's start.

export const IMAGES_BINDING = "IMAGES";
