import type { Mutant } from '../mutant.ts';

const requests = { tests: ['test/dashboard/guard.test.ts'] };
const servers = { tests: ['test/dashboard/serve-ui.test.ts'] };
const files = { tests: ['test/dashboard/secret-file.real.test.ts'] };

/** Guards of the dashboard against other web pages, users and machines. */
export const dashboardMutants: readonly Mutant[] = [
  {
    id: 'dashboard-any-host',
    guard: 'a foreign page cannot read responses through its own host name',
    in: 'checkHost',
    find: 'if (hosts.has(name)) return;',
    plant: "if (hosts.has(name) || name !== '') return;",
    killer: requests,
  },
  {
    id: 'dashboard-any-host-without-password',
    guard: 'on loopback, only a given token replaces the check of the host name',
    in: 'serveUi',
    find: 'options.token !== undefined || !isLoopback(host)',
    plant: "host !== ''",
    killer: servers,
  },
  {
    id: 'dashboard-any-origin',
    guard: 'no foreign page changes anything',
    in: 'checkChange',
    find: "const isSame = from !== '' &&",
    plant: "const isSame = from !== '' ||",
    killer: requests,
  },
  {
    id: 'dashboard-cross-site',
    guard: 'a request that the browser calls cross-site changes nothing',
    in: 'checkChange',
    find: "(site === undefined || site === 'same-origin')",
    plant: "(site === undefined || site !== '')",
    killer: requests,
  },
  {
    id: 'dashboard-form',
    guard: 'a form of a foreign page changes nothing',
    in: 'checkChange',
    find: '/^application\\/json\\s*(;|$)/i.test(type)',
    plant: '/^\\w+/i.test(type)',
    killer: requests,
  },
  {
    id: 'dashboard-operates',
    guard: 'a page that is read-only changes nothing',
    in: 'Site',
    find: 'if (!this.#options.canOperate) {',
    plant: 'if (this.#options.canOperate === undefined) {',
    killer: requests,
  },
  {
    id: 'dashboard-any-hold',
    guard: 'an operator releases only the hold that was shown',
    in: 'operate',
    find: "provider.forceRelease(textIn(body, 'name'), { token: numberIn(body, 'token'), ...by })",
    plant: "provider.forceRelease(textIn(body, 'name'), { token: numberIn(body, 'token') > 0 ? undefined : 1, ...by })",
    killer: requests,
  },
  {
    id: 'dashboard-any-password',
    guard: 'the page opens only with the whole token',
    in: 'checkSecret',
    find: 'isSame(passwordIn(request), secret)',
    plant: 'isSame(passwordIn(request).slice(0, secret.length), secret)',
    killer: servers,
  },
  {
    id: 'dashboard-open-on-loopback',
    guard: 'a dashboard without a given token needs a secret too',
    in: 'serveUi',
    find: '{ isAnyHost, secret }',
    plant: '{ isAnyHost, secret: options.token && secret }',
    killer: servers,
  },
  {
    id: 'dashboard-changes-without-secret',
    guard: 'changes need the secret, as questions do',
    in: 'Site',
    find: 'if (this.#options.secret !== undefined)',
    plant: 'if (this.#options.secret !== undefined && isRead)',
    killer: servers,
  },
  {
    id: 'dashboard-same-secret',
    guard: 'each dashboard makes a secret of its own',
    in: 'secretOf',
    find: 'randomBytes(32)',
    plant: 'randomBytes(32).fill(0)',
    killer: servers,
  },
  {
    id: 'dashboard-secret-in-log',
    guard: 'only a terminal gets the secret of serve --ui',
    in: 'openDashboard',
    find: 'isTerminal ? server.url',
    plant: 'isTerminal || isOwnFile ? server.url',
    killer: files,
  },
  {
    id: 'dashboard-secret-readable',
    guard: 'no other user can read the secret of serve --ui',
    in: 'keepSecretIn',
    find: 'mode: 0o600',
    plant: 'mode: 0o644',
    killer: files,
  },
];
