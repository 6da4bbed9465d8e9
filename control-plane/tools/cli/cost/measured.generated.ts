// Written by `npm run cost`, which runs the deployed script with 200 isolates of clients on virtual time: what 1,000 client
// requests cause at several loads.

import type { Measured } from "./ratios.ts";

export const MEASURED_ON = "2026-12-25";

export const MEASURED: readonly Measured[] = [
  {"load":{"regions":1,"perShard":0.317,"hits":0.4},"ratios":{"shard":1001,"lease":0,"shield":0,"hub":896,"meter":1549,"alarm":151,"subrequests":4346,"activeSeconds":120.9,"rowsWritten":1179,"rowsRead":762}},
  {"load":{"regions":1,"perShard":0.317,"hits":0.95},"ratios":{"shard":1001,"lease":0,"shield":0,"hub":969,"meter":1571,"alarm":161,"subrequests":3599,"activeSeconds":32.6,"rowsWritten":472,"rowsRead":782}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.4},"ratios":{"shard":1002,"lease":0,"shield":0,"hub":300,"meter":310,"alarm":15,"subrequests":2524,"activeSeconds":100.3,"rowsWritten":849,"rowsRead":239}},
  {"load":{"regions":1,"perShard":3.17,"hits":0.95},"ratios":{"shard":1003,"lease":0,"shield":0,"hub":253,"meter":333,"alarm":16,"subrequests":1655,"activeSeconds":26.2,"rowsWritten":126,"rowsRead":230}},
  {"load":{"regions":1,"perShard":30,"hits":0.4},"ratios":{"shard":1000,"lease":9.2,"shield":0,"hub":35.8,"meter":6.7,"alarm":1.7,"subrequests":1962.5,"activeSeconds":31.6,"rowsWritten":782.5,"rowsRead":31.7}},
  {"load":{"regions":1,"perShard":30,"hits":0.95},"ratios":{"shard":989.2,"lease":9.2,"shield":0,"hub":48.3,"meter":3.3,"alarm":0.8,"subrequests":1118.3,"activeSeconds":19.2,"rowsWritten":90.8,"rowsRead":32.5}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.4},"ratios":{"shard":1002,"lease":0,"shield":565,"hub":1097,"meter":1284,"alarm":151,"subrequests":4854,"activeSeconds":262.4,"rowsWritten":1950,"rowsRead":927}},
  {"load":{"regions":3,"perShard":0.317,"hits":0.95},"ratios":{"shard":1001,"lease":0,"shield":40,"hub":1023,"meter":1353,"alarm":161,"subrequests":3476,"activeSeconds":53,"rowsWritten":524,"rowsRead":804}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.4},"ratios":{"shard":1000,"lease":0,"shield":550,"hub":278,"meter":102,"alarm":18,"subrequests":2841,"activeSeconds":171.7,"rowsWritten":1489,"rowsRead":252}},
  {"load":{"regions":3,"perShard":3.17,"hits":0.95},"ratios":{"shard":1000,"lease":0,"shield":36,"hub":271,"meter":102,"alarm":18,"subrequests":1478,"activeSeconds":36.3,"rowsWritten":191,"rowsRead":237}},
  {"load":{"regions":3,"perShard":30,"hits":0.4},"ratios":{"shard":990.3,"lease":53.6,"shield":553.1,"hub":35.3,"meter":10,"alarm":2.5,"subrequests":2548.6,"activeSeconds":34.2,"rowsWritten":1168.1,"rowsRead":33.3}},
  {"load":{"regions":3,"perShard":30,"hits":0.95},"ratios":{"shard":919.2,"lease":54.4,"shield":44.4,"hub":33.1,"meter":6.7,"alarm":1.7,"subrequests":1132.8,"activeSeconds":22.8,"rowsWritten":156.9,"rowsRead":31.4}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.4},"ratios":{"shard":1004,"lease":0,"shield":744,"hub":1150,"meter":943,"alarm":127,"subrequests":4746,"activeSeconds":283.6,"rowsWritten":2101,"rowsRead":860}},
  {"load":{"regions":6,"perShard":0.317,"hits":0.95},"ratios":{"shard":1000,"lease":0,"shield":52,"hub":1065,"meter":1008,"alarm":134,"subrequests":3187,"activeSeconds":58.6,"rowsWritten":514,"rowsRead":730}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.4},"ratios":{"shard":1000,"lease":1,"shield":746,"hub":242,"meter":63,"alarm":15,"subrequests":2950,"activeSeconds":155.2,"rowsWritten":1325,"rowsRead":211}},
  {"load":{"regions":6,"perShard":3.17,"hits":0.95},"ratios":{"shard":1000,"lease":4,"shield":51,"hub":220,"meter":59,"alarm":14,"subrequests":1408,"activeSeconds":38.5,"rowsWritten":217,"rowsRead":193}},
  {"load":{"regions":6,"perShard":30,"hits":0.4},"ratios":{"shard":968.1,"lease":135.4,"shield":725.7,"hub":33.6,"meter":6.1,"alarm":1.5,"subrequests":2771.1,"activeSeconds":28.5,"rowsWritten":904,"rowsRead":28.1}},
  {"load":{"regions":6,"perShard":30,"hits":0.95},"ratios":{"shard":712.1,"lease":138.9,"shield":68.3,"hub":30.7,"meter":5.6,"alarm":1.4,"subrequests":1036.1,"activeSeconds":20.2,"rowsWritten":161.3,"rowsRead":26.9}},
];
