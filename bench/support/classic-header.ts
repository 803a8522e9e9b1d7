import { versions } from '../../src/proto/remoting/codes.ts';

/** The parts of a two-way request that RocketMQ's Java client always sets to the same values. */
export const classicHeader = {
  isResponse: false,
  isOneWay: false,
  language: 'JAVA',
  version: versions.v4_9_8,
  remark: '',
  encoding: 'json',
} as const;
