// Own code for 0.17.0, which asks whether a page has a form's token.

import meridian, { hasFormToken } from "meridian/worker";

const FORMS = {
  "/search": '<input name="q" value="tea">',
  "/login": '<input type="hidden" name="csrf" value="9f86d081884c7d65">',
};

export default {
  async fetch(request, env, ctx) {
    const form = FORMS[new URL(request.url).pathname];
    if (form === undefined) return Response.json(Object.keys(FORMS));
    const page = await (await meridian.fetch(request, env, ctx)).text();
    return new Response(page, { headers: { "x-own": `${hasFormToken(page + form)}` } });
  },
};
