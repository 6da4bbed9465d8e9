// Calls Cloudflare's Images binding. It decides nothing, and no other file knows that interface.
// The binding is read for each call, so a configuration without `images` needs none.
// A missing binding counts as a refusal, so visitors get originals.

import { boundAs, type Environment } from "../../config/rpc/environment.worker.ts";
import { log } from "../../config/runtime/log.worker.ts";
import { IMAGES_BINDING } from "../../config/runtime/platform/images-binding.ts";
import type { ImageService } from "./transformer.ts";

export const imageService =
  (env: Environment): ImageService =>
  async ({ type, bytes }, rendition) => {
    const [width, format, quality] = rendition.split(".");
    let result: ImageTransformationResult | undefined;
    try {
      const binding = boundAs(env, IMAGES_BINDING) as ImagesBinding | undefined;
      if (binding === undefined) throw new Error(`add images.binding = "${IMAGES_BINDING}" to the wrangler file`);
      // Pass the image as one chunk. The binding would copy a `Response`'s whole body in pieces of 4 KiB.
      const body = new ReadableStream<Uint8Array>({
        start(controller) {
          controller.enqueue(bytes);
          controller.close();
        },
      });
      const source = binding.input(body);
      const sized = width ? source.transform({ width: Number(width), fit: "scale-down" }) : source;
      const wanted = (format ? `image/${format}` : type) as ImageOutputOptions["format"];
      result = await sized.output({ format: wanted, quality: Number(quality) });
      const made = new Uint8Array(await result.response().arrayBuffer());
      if (made.byteLength === 0) throw new Error("the result is empty");
      // Use the result's own type, because Cloudflare sends another format if AVIF would take too long.
      return { type: result.contentType(), bytes: made };
    } catch (thrown) {
      log("warn", "an image cannot be transformed", { thrown });
      return result === undefined ? "refused" : "broken";
    }
  };
