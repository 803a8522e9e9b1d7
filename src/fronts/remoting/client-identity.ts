import type { ClientIdentity } from '../../model/clients.ts';
import type { Command } from '../../proto/remoting/command.ts';
import { libraryOf } from '../client-library.ts';

/** RocketMQ's number for release 4.0.0. Each later patch version adds 2, and the number before a release is its snapshot. */
const release400 = 213;

export function classicIdentity(
  { language, version }: Pick<Command, 'language' | 'version'>,
  { clientId, address }: { readonly clientId: string; readonly address: string },
): ClientIdentity {
  return {
    id: clientId,
    protocol: 'classic',
    library: libraryOf(language),
    // Only the Java client reports its own release. The Go and C++ clients always send the same number.
    version: language === 'JAVA' && version >= release400 ? releaseOf(version) : `protocol ${version}`,
    address,
  };
}

function releaseOf(version: number): string {
  const release = 400 + Math.ceil((version - release400) / 2);
  const name = `${Math.floor(release / 100)}.${Math.floor(release / 10) % 10}.${release % 10}`;
  return version % 2 === 0 ? `${name}-SNAPSHOT` : name;
}
