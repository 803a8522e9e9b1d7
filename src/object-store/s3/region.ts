import { loadConfig, NODE_REGION_CONFIG_FILE_OPTIONS } from '@smithy/core/config';

export const defaultRegion = 'us-east-1';

/** Chooses the region for which requests are signed. Unlike the SDK's own chain, it never queries the instance metadata service. */
export class Region {
  readonly #explicit: string | undefined;
  #inherited = loadConfig(
    {
      environmentVariableSelector: (env) => nonEmpty(env['AWS_DEFAULT_REGION']),
      configFileSelector: (profile) => nonEmpty(profile['region']),
      default: defaultRegion,
    },
    NODE_REGION_CONFIG_FILE_OPTIONS,
  );

  constructor(configured: string | undefined) {
    // oxlint-disable-next-line node/no-process-env -- the standard variable of AWS, and the default of `archive.region`
    this.#explicit = nonEmpty(configured) ?? nonEmpty(process.env['AWS_REGION']);
  }

  async current(): Promise<string> {
    return this.#explicit ?? (await this.#inherited());
  }

  /** Ignores AWS_DEFAULT_REGION and the profile from now on, because they may be meant for another service. */
  dropInherited(): void {
    this.#inherited = () => Promise.resolve(defaultRegion);
  }
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}
