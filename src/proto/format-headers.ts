import { crc32 } from 'node:zlib';
import type { Metadata } from '@grpc/grpc-js';
import { dataFormats } from '../model/data-formats.ts';

/** The data formats that a broker advertises to its peers. */
export interface AdvertisedFormats {
  /** The newest format that the broker's release supports. */
  readonly known: number;
  /** The format of the data on the broker's disk. */
  readonly disk: number;
}

/** The data formats to assume if a peer sends no format header. A release that omits the header supports only data format 1. */
const firstFormats: AdvertisedFormats = { known: dataFormats.first, disk: dataFormats.first };

const headerKey = 'flotilla-formats';

/** Adds a checksummed gRPC header with two data formats: the newest that this release supports, and the format on the local disk. */
export function advertiseFormats(headers: Metadata, diskFormat: number = dataFormats.newest): void {
  const formats = `${dataFormats.newest}/${diskFormat}`;
  headers.set(headerKey, `${formats}/${crc32(formats)}`);
}

/** Returns the data formats that a peer advertised in its headers. If the header is absent or corrupt, both formats default to 1. */
export function advertisedFormats(headers: Metadata): AdvertisedFormats {
  const [known = '', disk = '', check = ''] = String(headers.get(headerKey)[0] ?? '').split('/');
  const isWhole = check === String(crc32(`${known}/${disk}`));
  return isWhole ? { known: Number(known), disk: Number(disk) } : firstFormats;
}
