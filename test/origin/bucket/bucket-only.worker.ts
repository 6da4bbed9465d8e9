// A Worker that responds from a bucket alone, for bucket.test.ts.

import { bindingOf } from "../../../origin/bucket/bucket.worker.ts";

export default {
  async fetch(request, env): Promise<Response> {
    const response = await bindingOf(env.BUCKET)?.fetch(request.url, {
      method: request.method,
      headers: request.headers,
    });
    return response ?? new Response(null, { status: 500 });
  },
} satisfies ExportedHandler<{ readonly BUCKET: R2Bucket }>;
