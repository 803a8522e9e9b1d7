import type { Reader, Writer } from '../../bytes/bytes.ts';

export function writeNumbers(writer: Writer, numbers: readonly number[]): void {
  writer.varint(numbers.length).varints(numbers);
}

export function readNumbers(reader: Reader): number[] {
  const numbers: number[] = [];
  numbers.length = reader.count(1);
  for (let i = 0; i < numbers.length; i++) numbers[i] = reader.varint();
  return numbers;
}
