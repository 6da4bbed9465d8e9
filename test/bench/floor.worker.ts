// The floor of the local run's benchmark: the least code that sends as many bytes, without any cache logic.

export default {
  fetch: ({ url }) => new Response(new Uint8Array(Number(/\/bytes\/(\d+)/.exec(url)?.[1] ?? 0))),
} satisfies ExportedHandler;
