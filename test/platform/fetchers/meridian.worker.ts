// A hook that responds to /hook/PATH with a description of its own call of PATH. With `?bound`, it calls a binding.

export default {
  async fetchOrigin(request, next, { env }) {
    const { origin, pathname, searchParams } = new URL(request.url);
    if (!pathname.startsWith("/hook/")) return next(request);
    const url = origin + pathname.slice("/hook".length);
    const init = { headers: { "accept-encoding": "gzip", authorization: "Bearer key" } };
    const seen = await (searchParams.has("bound") ? env.API.fetch(url, init) : fetch(url, init)).then(
      async (response) => {
        const { status, statusText, redirected, headers } = response;
        const [type, encoding] = [headers.get("content-type"), headers.get("content-encoding")];
        return { status, statusText, url: response.url, redirected, type, encoding, text: await response.text() };
      },
      ({ name, message }) => ({ name, message }),
    );
    return Response.json(seen, { headers: { "cache-control": "no-store" } });
  },
};
