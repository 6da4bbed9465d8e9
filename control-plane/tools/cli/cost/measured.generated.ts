// Written by `npm run cost`, which runs the deployed script with 200 isolates of clients on virtual time: what 1,000 client
// requests cause at several loads.

import type { Measured } from "./ratios.ts";

export const MEASURED_ON = "2026-12-26";

export const MEASURED: readonly Measured[] = [
  {"load":{"regions":1,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":72.6,"shard":942.1,"confirmations":8,"lease":0,"shield":3.2,"hub":220,"meter":359.8,"alarm":66.4,"subrequests":2715.8,"activeSeconds":104.7,"rowsWritten":1055.9,"rowsRead":1134.5}},
  {"load":{"regions":1,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":142.4,"shard":867.3,"confirmations":9.1,"lease":0.2,"shield":0,"hub":217.6,"meter":357.3,"alarm":66.7,"subrequests":1854.4,"activeSeconds":54.7,"rowsWritten":553.6,"rowsRead":1257.3}},
  {"load":{"regions":1,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":169.8,"shard":835.9,"confirmations":9.2,"lease":0,"shield":0,"hub":217,"meter":353.8,"alarm":66.7,"subrequests":1506.2,"activeSeconds":26.7,"rowsWritten":248.2,"rowsRead":1305.9}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":139.6,"shard":869.1,"confirmations":14.9,"lease":0.7,"shield":3.1,"hub":167,"meter":91.6,"alarm":17.6,"subrequests":2311.5,"activeSeconds":91.9,"rowsWritten":881.1,"rowsRead":730.1}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":274.6,"shard":730.3,"confirmations":15.6,"lease":0.4,"shield":0,"hub":163.4,"meter":90.3,"alarm":17.6,"subrequests":1373.3,"activeSeconds":46.8,"rowsWritten":429.1,"rowsRead":789}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":327.7,"shard":673.9,"confirmations":17.1,"lease":0.9,"shield":0,"hub":161,"meter":88.7,"alarm":17.6,"subrequests":1024.5,"activeSeconds":22.2,"rowsWritten":143.8,"rowsRead":804.8}},
  {"load":{"regions":1,"perShard":30,"hits":0.4},"ratios":{"edgeHits":214.8,"shard":791.7,"confirmations":15.3,"lease":0.9,"shield":0,"hub":31.2,"meter":16.3,"alarm":1.5,"subrequests":2021.9,"activeSeconds":29.2,"rowsWritten":765.1,"rowsRead":518.1}},
  {"load":{"regions":1,"perShard":30,"hits":0.8},"ratios":{"edgeHits":436.2,"shard":565.9,"confirmations":26.1,"lease":1.8,"shield":0,"hub":31.4,"meter":15.5,"alarm":1.6,"subrequests":1009.3,"activeSeconds":24.1,"rowsWritten":403.7,"rowsRead":492.7}},
  {"load":{"regions":1,"perShard":30,"hits":0.95},"ratios":{"edgeHits":511.7,"shard":489.4,"confirmations":30.7,"lease":3.5,"shield":0,"hub":32,"meter":15.3,"alarm":1.6,"subrequests":648.9,"activeSeconds":15.2,"rowsWritten":115.1,"rowsRead":487.9}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":111.1,"shard":903.6,"confirmations":8.1,"lease":0,"shield":542.9,"hub":431,"meter":518.2,"alarm":97.7,"subrequests":3577.6,"activeSeconds":199.8,"rowsWritten":1729,"rowsRead":1875.1}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":208.6,"shard":798.6,"confirmations":13.6,"lease":0,"shield":188.9,"hub":388.3,"meter":501.5,"alarm":97.1,"subrequests":2278,"activeSeconds":102.7,"rowsWritten":883.7,"rowsRead":1979.2}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":244.7,"shard":757.7,"confirmations":14.2,"lease":0,"shield":39.2,"hub":332.8,"meter":460.8,"alarm":89.6,"subrequests":1686.2,"activeSeconds":43,"rowsWritten":371.2,"rowsRead":1986.9}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":173.2,"shard":833.4,"confirmations":13,"lease":0,"shield":708.5,"hub":192.9,"meter":86.6,"alarm":14.7,"subrequests":3001.9,"activeSeconds":148.3,"rowsWritten":1246,"rowsRead":412.9}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":358.6,"shard":646.9,"confirmations":20.9,"lease":0.6,"shield":260.1,"hub":179.2,"meter":82.3,"alarm":15.2,"subrequests":1573.1,"activeSeconds":84.6,"rowsWritten":519.9,"rowsRead":602.1}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":423.3,"shard":578,"confirmations":21.3,"lease":0.9,"shield":45.4,"hub":164.3,"meter":79.1,"alarm":14.7,"subrequests":970.8,"activeSeconds":31.9,"rowsWritten":207,"rowsRead":699.6}},
  {"load":{"regions":3,"perShard":30,"hits":0.4},"ratios":{"edgeHits":248.7,"shard":754,"confirmations":19,"lease":0.8,"shield":555.5,"hub":34.3,"meter":12.8,"alarm":1.7,"subrequests":2572.7,"activeSeconds":32.2,"rowsWritten":752.3,"rowsRead":476.9}},
  {"load":{"regions":3,"perShard":30,"hits":0.8},"ratios":{"edgeHits":525.9,"shard":474.5,"confirmations":30.4,"lease":3.5,"shield":179.9,"hub":31.8,"meter":10.1,"alarm":1.7,"subrequests":1098.4,"activeSeconds":29.5,"rowsWritten":407.9,"rowsRead":404.6}},
  {"load":{"regions":3,"perShard":30,"hits":0.95},"ratios":{"edgeHits":623.5,"shard":376.7,"confirmations":30.2,"lease":5.8,"shield":48.6,"hub":32.9,"meter":10.3,"alarm":1.7,"subrequests":584.2,"activeSeconds":19.3,"rowsWritten":125.5,"rowsRead":380}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.4},"ratios":{"edgeHits":127.3,"shard":885.1,"confirmations":10.4,"lease":0,"shield":790.1,"hub":510.4,"meter":354.8,"alarm":73.5,"subrequests":3733.8,"activeSeconds":213.1,"rowsWritten":1210.1,"rowsRead":1208.3}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.8},"ratios":{"edgeHits":255.3,"shard":753,"confirmations":16.4,"lease":0.2,"shield":260.6,"hub":448.7,"meter":357.1,"alarm":73,"subrequests":2224.3,"activeSeconds":108.6,"rowsWritten":810.1,"rowsRead":1243.4}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.95},"ratios":{"edgeHits":302.2,"shard":699.8,"confirmations":16.6,"lease":0.5,"shield":66.4,"hub":392.7,"meter":354.5,"alarm":71.5,"subrequests":1614.6,"activeSeconds":47,"rowsWritten":377,"rowsRead":1204.8}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.4},"ratios":{"edgeHits":200,"shard":807.6,"confirmations":13.8,"lease":0.2,"shield":747.8,"hub":202,"meter":75.3,"alarm":14.2,"subrequests":3011.8,"activeSeconds":139.2,"rowsWritten":842.8,"rowsRead":673.9}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.8},"ratios":{"edgeHits":406.2,"shard":598.8,"confirmations":24.2,"lease":0.7,"shield":257,"hub":188.3,"meter":75.8,"alarm":14.2,"subrequests":1521.3,"activeSeconds":80,"rowsWritten":454.5,"rowsRead":649.5}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.95},"ratios":{"edgeHits":473.5,"shard":528.9,"confirmations":29,"lease":1.7,"shield":68.6,"hub":175.6,"meter":74,"alarm":14,"subrequests":959.8,"activeSeconds":35.8,"rowsWritten":228.2,"rowsRead":639.9}},
  {"load":{"regions":6,"perShard":30,"hits":0.4},"ratios":{"edgeHits":285.4,"shard":715.2,"confirmations":15.6,"lease":1.2,"shield":723.7,"hub":32.3,"meter":6,"alarm":1.5,"subrequests":2662,"activeSeconds":29.3,"rowsWritten":686.1,"rowsRead":446.1}},
  {"load":{"regions":6,"perShard":30,"hits":0.8},"ratios":{"edgeHits":578.2,"shard":422.2,"confirmations":22.1,"lease":6.6,"shield":237.1,"hub":32,"meter":6,"alarm":1.5,"subrequests":1094.8,"activeSeconds":26.6,"rowsWritten":401.3,"rowsRead":352.3}},
  {"load":{"regions":6,"perShard":30,"hits":0.95},"ratios":{"edgeHits":684.6,"shard":315.4,"confirmations":26.2,"lease":13.4,"shield":58.1,"hub":30.8,"meter":6,"alarm":1.5,"subrequests":519.2,"activeSeconds":17,"rowsWritten":99.9,"rowsRead":318.5}},
];
