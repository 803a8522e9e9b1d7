import type { Checked } from '../../../errors/outcome.ts';
import { isTransient } from '../../../errors/retry-policy.ts';
import { afterKeyFetch, type Authenticated, type Caller, type Gateway } from '../../../gateway/api.ts';
import { logInWithPassword } from '../../transport/login.ts';
import type { Wire } from '../../transport/wire.ts';
import { descriptors } from '../codec/descriptors.ts';
import * as encode from '../codec/encode.ts';
import { frameTypes, type Frame, type FrameReader } from '../codec/frame-reader.ts';
import { encodeFrame } from '../codec/frame-writer.ts';
import { AmqpError, errorOf } from '../errors.ts';

export const amqpHeader = Buffer.from('AMQP\x00\x01\x00\x00');
export const saslHeader = Buffer.from('AMQP\x03\x01\x00\x00');
const amqp091Header = Buffer.from('AMQP\x00\x00\x09\x01');
const saslCodes = { ok: 0, auth: 1, sysTemp: 4 } as const;

/** Exchanges the protocol headers and runs SASL. */
export class Handshake {
  readonly #wire: Wire;
  readonly #gateway: Gateway;
  #expected: 'header' | 'saslInit' | 'saslResponse' = 'header';
  #login: Checked<Caller> | undefined;

  constructor(wire: Wire, gateway: Gateway) {
    this.#wire = wire;
    this.#gateway = gateway;
  }

  /**
   * Returns the login once AMQP frames follow, or undefined if more input is needed. The login of a client that skipped SASL may be a
   * refusal, which a `close` frame can explain better than a protocol header. If the result is a promise, read again after it.
   * @throws AmqpError if the connection must close. The client has already received any response that is due.
   */
  read(input: FrameReader): Checked<Caller> | Promise<void> | undefined {
    for (;;) {
      const next = this.#expected === 'header' ? input.protocolHeader() : input.frame();
      if (next === undefined) return undefined;
      if (!Buffer.isBuffer(next)) {
        const waiting = this.#onSaslFrame(next);
        if (waiting !== undefined) return waiting;
      } else if (!next.equals(amqpHeader)) this.#startSasl(next);
      else {
        this.#wire.write(amqpHeader);
        return this.#login ?? this.#logIn();
      }
    }
  }

  #startSasl(header: Buffer): void {
    if (!header.equals(saslHeader) || this.#login !== undefined) this.#refuse(header);
    this.#wire.write(saslHeader);
    const mechanisms = this.#gateway.requiresCredentials ? ['PLAIN'] : ['ANONYMOUS', 'PLAIN'];
    if (this.#wire.security?.certificate !== undefined) mechanisms.push('EXTERNAL');
    this.#send(descriptors.saslMechanisms, encode.symbols(mechanisms));
    this.#expected = 'saslInit';
  }

  /** Both AMQP versions require a server to respond to an unsupported header with a header that it supports. */
  #refuse(header: Buffer): never {
    const needsSasl = this.#gateway.requiresCredentials && this.#login === undefined;
    this.#wire.write(needsSasl ? saslHeader : amqpHeader);
    throw new AmqpError(
      'amqp:not-implemented',
      header.equals(amqp091Header)
        ? 'the client uses AMQP 0-9-1, which is a different protocol; use an AMQP 1.0 client'
        : 'the client did not send an AMQP 1.0 protocol header',
    );
  }

  #onSaslFrame({ type, body }: Frame): Promise<void> | undefined {
    const isFirst = this.#expected === 'saslInit';
    const fields = type === frameTypes.sasl ? body?.described() : undefined;
    if (fields?.code !== (isFirst ? descriptors.saslInit : descriptors.saslResponse))
      throw new AmqpError('amqp:illegal-state', 'the client sent an unexpected frame during SASL');
    return isFirst
      ? this.#onInit(fields.text(0), fields.binary(1))
      : this.#onPlain(fields.binary(0)?.toString() ?? '');
  }

  #onInit(mechanism: string | undefined, response: Buffer | undefined): Promise<void> | undefined {
    const usesCertificate = mechanism === 'EXTERNAL' && this.#wire.security?.certificate !== undefined;
    if (mechanism === 'ANONYMOUS' || usesCertificate) return this.#conclude(this.#logIn());
    if (mechanism !== 'PLAIN') {
      this.#send(descriptors.saslOutcome, encode.ubyte(saslCodes.auth));
      throw new AmqpError(
        'amqp:not-implemented',
        'the SASL mechanism is not supported; use PLAIN, or EXTERNAL with a client certificate',
      );
    }
    if (response !== undefined && response.length > 0) return this.#onPlain(response.toString());
    this.#send(descriptors.saslChallenge, encode.binary(Buffer.alloc(0)));
    this.#expected = 'saslResponse';
    return undefined;
  }

  #onPlain(response: string): Promise<void> | undefined {
    const [actAs, user, password, excess] = response.split('\0', 4);
    const isValid = excess === undefined && (actAs === '' || actAs === user);
    const login = afterKeyFetch(() => this.#logIn(user, isValid ? password : undefined));
    return login instanceof Promise ? login.then((late) => this.#conclude(late)) : this.#conclude(login);
  }

  #conclude(login: Checked<Caller>): undefined {
    if (login.kind !== 'done') {
      // rhea stops reconnecting after any failed outcome, so a broker that cannot check the password yet only closes the connection.
      if (!isTransient(login))
        this.#send(
          descriptors.saslOutcome,
          encode.ubyte(login.code === 'UNAUTHORIZED' ? saslCodes.auth : saslCodes.sysTemp),
        );
      throw errorOf(login);
    }
    this.#send(descriptors.saslOutcome, encode.ubyte(saslCodes.ok));
    this.#login = login;
    this.#expected = 'header';
  }

  #logIn(user?: string, password?: string): Authenticated<Caller> {
    const login = logInWithPassword(
      this.#gateway,
      { protocol: 'amqp', address: this.#wire.remoteAddress, security: this.#wire.security },
      user,
      password,
    );
    // The handshake's deadline ends here, because Qpid JMS sends nothing more until the application first uses the connection.
    if (login.kind === 'done') this.#wire.accept();
    return login;
  }

  #send(code: number, field: Buffer): void {
    this.#wire.write(encodeFrame(0, encode.composite(code, [field]), frameTypes.sasl));
  }
}
