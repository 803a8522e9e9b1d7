import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { chromium, type Browser, type Page } from 'playwright-core';

const names = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];
/** Disables the browser's background requests to its vendor, which fail without internet access. */
const quiet = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
];
/** Chromium reads only the last `--disable-features`, so this repeats the features that Playwright disables on Linux and macOS. */
const playwrightFeatures = [
  'AimEnabled,LensOverlay,MediaRouter,NetworkTimeServiceQuerying,OptimizationHints,PreconnectToSearch',
  'AvoidCorsURLLoaderRestartOnRedirect,AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable,HttpsUpgrades,PaintHolding,SuppressFullscreenFromUnfocusedView',
  'ThirdPartyStoragePartitioning',
];
/** Each of these features starts a renderer process that no test uses. */
const unusedFeatures = ['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup', 'SpareRendererForSitePerProcess'];
/** Saves CPU time. Without the first two flags, Chromium emulates a GPU. */
const lean = [
  '--disable-gpu',
  '--disable-software-rasterizer',
  `--disable-features=${[...playwrightFeatures, ...unusedFeatures].join()}`,
];

/** Returns the browser's path from `CHROMIUM` or else from PATH, or undefined if no browser is found. */
export function findBrowser(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const wanted = process.env['CHROMIUM'];
  const places =
    wanted === undefined ? folders.flatMap((folder) => names.map((name) => join(folder, name))) : [wanted];
  return places.find((path) => {
    try {
      accessSync(path, constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

export function openBrowser(path: string): Promise<Browser> {
  return chromium.launch({ executablePath: path, args: [...quiet, ...lean] });
}

/** Opens a page and collects its faults: errors, blocked resources, dialogs and requests to other hosts. */
export async function openPage(
  browser: Browser,
  options: { readonly width?: number; readonly isDark?: boolean; readonly allowsIncomplete?: boolean } = {},
): Promise<{ readonly page: Page; readonly faults: readonly string[] }> {
  const { width = 1280, isDark = false } = options;
  const page = await browser.newPage({
    viewport: { width, height: 900 },
    colorScheme: isDark ? 'dark' : 'light',
  });
  // The dashboard sends incomplete pages only to clients that ask for HTML. Opt out, so that a slow machine cannot change a page.
  if (options.allowsIncomplete !== true)
    await page.route(
      ({ pathname }) => !pathname.includes('/assets/'),
      (route, request) =>
        route.continue(
          request.isNavigationRequest() ? { headers: { ...request.headers(), accept: '*/*' } } : {},
        ),
    );
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('console', (message) => {
    if (message.type() === 'error') faults.push(message.text());
  });
  page.on('dialog', (dialog) => {
    faults.push(`a script ran: ${dialog.message()}`);
    void dialog.dismiss();
  });
  page.on('request', (request) => {
    if (!request.url().startsWith('http://127.0.0.1:')) faults.push(`requested ${request.url()}`);
  });
  return { page, faults };
}
