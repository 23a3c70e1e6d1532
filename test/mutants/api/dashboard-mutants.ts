import type { Mutant } from '../mutant.ts';

const requests = { tests: ['test/dashboard/guard.test.ts'] };
const servers = { tests: ['test/dashboard/serve-ui.test.ts'] };

/** Guards of the dashboard against other web pages and other machines. */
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
    guard: 'only a password replaces the check of the host name',
    in: 'serveUi',
    find: 'token !== undefined && options.hosts === undefined',
    plant: 'options.hosts === undefined',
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
    in: 'serveUi',
    find: 'if (isSame(passwordIn(request), token))',
    plant: 'if (isSame(passwordIn(request).slice(0, token.length), token))',
    killer: servers,
  },
];
