// A page with deferred data, which a POST to the page provides. The default server entry streams it, except to robots.

import { Suspense } from "react";
import { Await } from "react-router";
import { forecastFor, SHARED } from "../site.server.js";

export const headers = () => SHARED;

export const loader = ({ params }) => ({ weather: forecastFor(params.place).promise });

export async function action({ params, request }) {
  forecastFor(params.place).resolve(await request.text());
  return null;
}

export default function Forecast({ loaderData }) {
  return (
    <main>
      <Suspense fallback={<p>Loading</p>}>
        <Await resolve={loaderData.weather}>{(weather) => <h1>{weather}</h1>}</Await>
      </Suspense>
    </main>
  );
}
