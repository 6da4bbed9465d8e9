// Written by `npm run cost`, which runs the deployed script with 200 isolates of clients on virtual time: what 1,000 client
// requests cause at several loads.

import type { Measured } from "./ratios.ts";

export const MEASURED_ON = "2026-12-25";

export const MEASURED: readonly Measured[] = [
  {"load":{"regions":1,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":74.5,"shard":933.8,"confirmations":6.1,"lease":0,"shield":3.2,"hub":220,"meter":360.8,"alarm":66.4,"subrequests":2423.2,"activeSeconds":95.1,"rowsWritten":1058.8,"rowsRead":498.5}},
  {"load":{"regions":1,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":143.6,"shard":862.3,"confirmations":7.9,"lease":0.2,"shield":0,"hub":217.6,"meter":358.5,"alarm":66.5,"subrequests":1748.6,"activeSeconds":49.6,"rowsWritten":541.5,"rowsRead":498.9}},
  {"load":{"regions":1,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":170,"shard":832.1,"confirmations":8.9,"lease":0,"shield":0,"hub":217,"meter":353.8,"alarm":66.7,"subrequests":1476.4,"activeSeconds":25,"rowsWritten":237.1,"rowsRead":496.1}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":143.2,"shard":863.7,"confirmations":11.3,"lease":0.7,"shield":4.7,"hub":167,"meter":93.2,"alarm":17.6,"subrequests":2029.3,"activeSeconds":84,"rowsWritten":896.8,"rowsRead":164.1}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":275.5,"shard":728.5,"confirmations":14.7,"lease":0.4,"shield":0,"hub":163.4,"meter":90.9,"alarm":17.6,"subrequests":1277.7,"activeSeconds":43,"rowsWritten":427.1,"rowsRead":159.8}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":327.9,"shard":673,"confirmations":16.9,"lease":0.9,"shield":0,"hub":161.2,"meter":88.9,"alarm":17.6,"subrequests":1000.4,"activeSeconds":20.9,"rowsWritten":142.5,"rowsRead":157}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":112.4,"shard":897,"confirmations":6.8,"lease":0,"shield":548,"hub":430.5,"meter":505.5,"alarm":97.5,"subrequests":3280,"activeSeconds":187.2,"rowsWritten":1736.2,"rowsRead":1280.9}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":209,"shard":796.5,"confirmations":13.1,"lease":0,"shield":191.7,"hub":388.5,"meter":490.4,"alarm":97.1,"subrequests":2171.3,"activeSeconds":96.4,"rowsWritten":879.3,"rowsRead":1285.3}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":245.2,"shard":756.1,"confirmations":13.8,"lease":0,"shield":39.2,"hub":332.4,"meter":449.8,"alarm":89.4,"subrequests":1649.6,"activeSeconds":40.7,"rowsWritten":367.4,"rowsRead":1254.6}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":173.2,"shard":833.4,"confirmations":13,"lease":0,"shield":548.8,"hub":192.2,"meter":75.1,"alarm":14.7,"subrequests":2551.3,"activeSeconds":128.1,"rowsWritten":891.8,"rowsRead":176.5}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":358.6,"shard":646.9,"confirmations":20.9,"lease":0.6,"shield":196.1,"hub":177.1,"meter":77.5,"alarm":15.2,"subrequests":1407.3,"activeSeconds":71.5,"rowsWritten":515.3,"rowsRead":161.1}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":423.7,"shard":577.5,"confirmations":20.9,"lease":0.9,"shield":45.9,"hub":164.3,"meter":76,"alarm":14.7,"subrequests":943.3,"activeSeconds":30.1,"rowsWritten":206.5,"rowsRead":148.3}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":128.6,"shard":879.6,"confirmations":9.1,"lease":0,"shield":797.5,"hub":510.4,"meter":354.5,"alarm":73.5,"subrequests":3451,"activeSeconds":195.9,"rowsWritten":1220.9,"rowsRead":632.5}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":256.3,"shard":750.3,"confirmations":15.4,"lease":0.2,"shield":265.9,"hub":448.3,"meter":358.1,"alarm":73,"subrequests":2132,"activeSeconds":101.2,"rowsWritten":808.1,"rowsRead":597.7}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":302.3,"shard":698.7,"confirmations":16.4,"lease":0.5,"shield":66.2,"hub":392.1,"meter":354.5,"alarm":71.5,"subrequests":1587.4,"activeSeconds":44.4,"rowsWritten":373.8,"rowsRead":530.1}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":202.2,"shard":803.2,"confirmations":11.6,"lease":0,"shield":761.1,"hub":202.2,"meter":74.9,"alarm":14.2,"subrequests":2741.6,"activeSeconds":131.9,"rowsWritten":865,"rowsRead":167.1}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":407.3,"shard":597.5,"confirmations":23.1,"lease":0.7,"shield":262.9,"hub":188,"meter":75.6,"alarm":14.2,"subrequests":1430.9,"activeSeconds":74.1,"rowsWritten":455.3,"rowsRead":154.8}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":474.1,"shard":528.3,"confirmations":28.4,"lease":1.7,"shield":69.4,"hub":175.6,"meter":74,"alarm":14,"subrequests":933.2,"activeSeconds":33.6,"rowsWritten":228.7,"rowsRead":140.4}},
];
