import { status, type ChannelCredentials, type handleUnaryCall } from '@grpc/grpc-js';
import { z } from 'zod';
import { openClient } from '../../net/channel.ts';
import type { GrpcService } from '../../net/grpc-server.ts';
import { decodeFrame, encodeFrame, identity, rawMethod } from '../../proto/frame.ts';

const path = '/flotilla.v1.Lineage/Describe';

const description = z.object({
  cluster: z.string(),
  group: z.string(),
  name: z.string(),
  /** The peer address in the broker's configuration. */
  address: z.string(),
  /** Empty until the data directory is formatted. */
  diskId: z.string(),
  /** `waiting` means that the disk is empty, and that the broker found its broker group to exist already. */
  state: z.enum(['empty', 'waiting', 'data']),
  /** The initial voters whose disks the broker group has not recorded yet. */
  unbound: z.array(z.string()),
});

/** What a broker reports on its peer port to a broker that is starting. */
export type Description = z.infer<typeof description>;

export function describeService(describe: () => Description): GrpcService {
  const serve: handleUnaryCall<Buffer, Buffer> = (_call, reply) =>
    reply(null, encodeFrame([Buffer.from(JSON.stringify(describe()))]));
  return {
    definition: { Describe: rawMethod(path, { requestStream: false, responseStream: false }) },
    implementation: { Describe: serve },
  };
}

/** Resolves to `unsupported` if the broker runs an earlier release, and to undefined if there is no valid response. */
export function describePeer(
  address: string,
  credentials: ChannelCredentials,
  timeoutMs: number,
): Promise<Description | 'unsupported' | undefined> {
  const client = openClient(address, credentials);
  const options = { deadline: Date.now() + timeoutMs };
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, identity, decode, encodeFrame([]), options, (error, response) => {
      client.close();
      resolve(error?.code === status.UNIMPLEMENTED ? 'unsupported' : response);
    });
  });
}

function decode(frame: Buffer): Description {
  return description.parse(JSON.parse(decodeFrame(frame).toString()));
}
