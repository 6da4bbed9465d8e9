// Written by `npm run cost`, which runs the deployed script with 200 isolates of clients on virtual time: what 1,000 client
// requests cause at several loads.

import type { Measured } from "./ratios.ts";

export const MEASURED_ON = "2026-12-25";

export const MEASURED: readonly Measured[] = [
  {"load":{"regions":1,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":74.5,"shard":933.8,"confirmations":6.1,"lease":0,"shield":3.2,"hub":220,"meter":360.8,"alarm":66.4,"subrequests":2423.2,"activeSeconds":95.1,"rowsWritten":1058.8,"rowsRead":498.5}},
  {"load":{"regions":1,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":143.6,"shard":862.1,"confirmations":7.9,"lease":0.2,"shield":0,"hub":217.6,"meter":358.5,"alarm":66.5,"subrequests":1748.5,"activeSeconds":49.6,"rowsWritten":541.5,"rowsRead":498.9}},
  {"load":{"regions":1,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":170.2,"shard":831.8,"confirmations":8.9,"lease":0,"shield":0,"hub":217,"meter":353.8,"alarm":66.7,"subrequests":1476.1,"activeSeconds":25,"rowsWritten":237.1,"rowsRead":496.1}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":143.2,"shard":863.7,"confirmations":11.3,"lease":0.7,"shield":4.7,"hub":167,"meter":93.2,"alarm":17.6,"subrequests":2029.3,"activeSeconds":84,"rowsWritten":896.8,"rowsRead":164.1}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":275.5,"shard":728.5,"confirmations":14.7,"lease":0.4,"shield":0,"hub":163.4,"meter":90.9,"alarm":17.6,"subrequests":1277.7,"activeSeconds":43,"rowsWritten":427.1,"rowsRead":159.8}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":327.9,"shard":673,"confirmations":16.9,"lease":0.9,"shield":0,"hub":161.2,"meter":88.9,"alarm":17.6,"subrequests":1000.4,"activeSeconds":20.9,"rowsWritten":142.5,"rowsRead":157}},
  {"load":{"regions":1,"perShard":30,"hits":0.4},"ratios":{"edgeHits":216.8,"shard":787.2,"confirmations":13.3,"lease":0.9,"shield":0,"hub":31.1,"meter":15.7,"alarm":1.5,"subrequests":1736,"activeSeconds":28.7,"rowsWritten":782.6,"rowsRead":29.2}},
  {"load":{"regions":1,"perShard":30,"hits":0.8},"ratios":{"edgeHits":438.1,"shard":564.1,"confirmations":24.3,"lease":1.8,"shield":1.3,"hub":31.2,"meter":16.3,"alarm":1.6,"subrequests":915.2,"activeSeconds":23.3,"rowsWritten":404.1,"rowsRead":28.5}},
  {"load":{"regions":1,"perShard":30,"hits":0.95},"ratios":{"edgeHits":513,"shard":488.1,"confirmations":29.4,"lease":3.5,"shield":0,"hub":31.8,"meter":15.9,"alarm":1.6,"subrequests":622.6,"activeSeconds":14.5,"rowsWritten":115.5,"rowsRead":28.5}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":112.6,"shard":896.8,"confirmations":6.6,"lease":0,"shield":548,"hub":430.5,"meter":505.5,"alarm":97.5,"subrequests":3279.8,"activeSeconds":187.2,"rowsWritten":1736.2,"rowsRead":1280.9}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":209,"shard":796.5,"confirmations":13.1,"lease":0,"shield":191.7,"hub":388.5,"meter":490.4,"alarm":97.1,"subrequests":2171.3,"activeSeconds":96.4,"rowsWritten":879.3,"rowsRead":1285.3}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":245.2,"shard":756.1,"confirmations":13.8,"lease":0,"shield":39.2,"hub":332.4,"meter":449.8,"alarm":89.4,"subrequests":1649.6,"activeSeconds":40.7,"rowsWritten":367.4,"rowsRead":1254.6}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":173.2,"shard":833.4,"confirmations":13,"lease":0,"shield":548.8,"hub":192.2,"meter":75.1,"alarm":14.7,"subrequests":2551.3,"activeSeconds":128.1,"rowsWritten":891.8,"rowsRead":176.5}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":358.6,"shard":646.9,"confirmations":20.9,"lease":0.6,"shield":196.1,"hub":177.1,"meter":77.5,"alarm":15.2,"subrequests":1407.3,"activeSeconds":71.5,"rowsWritten":515.3,"rowsRead":161.1}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":423.7,"shard":577.5,"confirmations":20.9,"lease":0.9,"shield":45.9,"hub":164.3,"meter":76,"alarm":14.7,"subrequests":943.3,"activeSeconds":30.1,"rowsWritten":206.5,"rowsRead":148.3}},
  {"load":{"regions":3,"perShard":30,"hits":0.4},"ratios":{"edgeHits":251.8,"shard":750,"confirmations":15.9,"lease":0.8,"shield":559.8,"hub":34.5,"meter":9.9,"alarm":1.7,"subrequests":2285.7,"activeSeconds":32,"rowsWritten":759.2,"rowsRead":31.4}},
  {"load":{"regions":3,"perShard":30,"hits":0.8},"ratios":{"edgeHits":527,"shard":473.4,"confirmations":29.2,"lease":3.5,"shield":182.3,"hub":31.8,"meter":9.7,"alarm":1.7,"subrequests":1004.3,"activeSeconds":28.9,"rowsWritten":407.5,"rowsRead":29.4}},
  {"load":{"regions":3,"perShard":30,"hits":0.95},"ratios":{"edgeHits":624.4,"shard":375.8,"confirmations":29.2,"lease":5.8,"shield":50.7,"hub":32.9,"meter":9.9,"alarm":1.7,"subrequests":559.2,"activeSeconds":18.5,"rowsWritten":124.7,"rowsRead":30}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":128.6,"shard":879.6,"confirmations":9.1,"lease":0,"shield":797.5,"hub":510.4,"meter":354.5,"alarm":73.5,"subrequests":3451,"activeSeconds":195.9,"rowsWritten":1220.9,"rowsRead":632.5}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":256.3,"shard":750.3,"confirmations":15.4,"lease":0.2,"shield":265.9,"hub":448.3,"meter":358.1,"alarm":73,"subrequests":2132,"activeSeconds":101.2,"rowsWritten":808.1,"rowsRead":597.7}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":302.3,"shard":698.7,"confirmations":16.4,"lease":0.5,"shield":66.2,"hub":392.1,"meter":354.5,"alarm":71.5,"subrequests":1587.4,"activeSeconds":44.4,"rowsWritten":373.8,"rowsRead":530.1}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":202.2,"shard":803.2,"confirmations":11.6,"lease":0,"shield":761.1,"hub":202.2,"meter":74.9,"alarm":14.2,"subrequests":2741.6,"activeSeconds":131.9,"rowsWritten":865,"rowsRead":167.1}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":407.3,"shard":597.5,"confirmations":23.1,"lease":0.7,"shield":262.9,"hub":188,"meter":75.6,"alarm":14.2,"subrequests":1430.9,"activeSeconds":74.1,"rowsWritten":455.3,"rowsRead":154.8}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":474.1,"shard":528.3,"confirmations":28.4,"lease":1.7,"shield":69.4,"hub":175.6,"meter":74,"alarm":14,"subrequests":933.2,"activeSeconds":33.6,"rowsWritten":228.7,"rowsRead":140.4}},
  {"load":{"regions":6,"perShard":30,"hits":0.4},"ratios":{"edgeHits":287.2,"shard":713.4,"confirmations":13.9,"lease":0.9,"shield":731.9,"hub":32.5,"meter":6,"alarm":1.5,"subrequests":2398.2,"activeSeconds":29.1,"rowsWritten":731.1,"rowsRead":27.9}},
  {"load":{"regions":6,"perShard":30,"hits":0.8},"ratios":{"edgeHits":579.3,"shard":421.2,"confirmations":21,"lease":6.4,"shield":241.6,"hub":31.9,"meter":6,"alarm":1.5,"subrequests":1004.6,"activeSeconds":26,"rowsWritten":399.6,"rowsRead":27.4}},
  {"load":{"regions":6,"perShard":30,"hits":0.95},"ratios":{"edgeHits":685.5,"shard":314.5,"confirmations":25.3,"lease":13.4,"shield":59.9,"hub":30.8,"meter":6,"alarm":1.5,"subrequests":498.2,"activeSeconds":16.2,"rowsWritten":100.7,"rowsRead":26.7}},
];
