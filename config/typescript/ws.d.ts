// What the example origin uses of ws, which has no types of its own.
declare module "ws" {
  interface Client {
    on(event: "message", listener: (data: Buffer, isBinary: boolean) => void): void;
    on(event: "error", listener: (error: Error) => void): void;
    send(data: Buffer, options: { binary: boolean }): void;
  }
  export class WebSocketServer {
    constructor(options: { noServer: true; maxPayload: number; handleProtocols: () => false });
    handleUpgrade(request: object, socket: object, head: Buffer, accepted: (client: Client) => void): void;
  }
}
