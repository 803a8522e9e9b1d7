import { asFlotillaError } from '../errors/flotilla-error.ts';
import type { Page } from './pages/layout.ts';
import {
  confirmationPage,
  confirmedActions,
  evictedPage,
  secretPage,
  userPage,
  userPath,
  type RejectedForm,
} from './pages/user-page.ts';
import { usersFile, usersPage, usersUnavailablePage } from './pages/users-page.ts';
import { listQuery } from './read/listing.ts';
import { changeUser, createUser, readUser, replaceSecret } from './read/user-changes.ts';
import { textOf, type Section, type Visit } from './visit.ts';

async function showUsers({ query, link, visitor }: Visit, rejected?: RejectedForm): Promise<Page> {
  const accounts = await link.cluster.accounts();
  return usersPage(accounts, { query: listQuery(query, 'name'), mayChange: visitor.mayChange, rejected });
}

async function showUser(
  { query, link, visitor: { mayChange } }: Visit,
  rejected?: RejectedForm,
): Promise<Page> {
  const user = await readUser(link, textOf(query, 'user'));
  const action = confirmedActions.find((known) => known === query.get('action'));
  return mayChange && action !== undefined
    ? confirmationPage(user, action, rejected)
    : userPage(user, mayChange, rejected);
}

/** A generated secret key appears only in the response to the form that generated it, so it is never stored or part of a URL. */
async function submit(visit: Visit, form: URLSearchParams): Promise<string | Page | undefined> {
  if (!visit.query.has('user')) {
    const [created, secretKey] = [textOf(form, 'name'), await createUser(visit.link, form)];
    return secretKey === undefined ? userPath(created) : secretPage(created, secretKey);
  }
  const name = textOf(visit.query, 'user');
  const action = form.get('action');
  if (action === 'newSecret') return secretPage(name, await replaceSecret(visit.link, name, form));
  if (!(await changeUser(visit, name, form))) return undefined;
  if (action === 'evict') return evictedPage(name);
  return action === 'delete' ? '/users' : userPath(name);
}

/** Handles `/users`. A user's name is a query parameter, because the valid names `.` and `..` cannot be path segments. */
export const users: Section = {
  async show(visit) {
    const { path, query, link, visitor } = visit;
    if (path.length > 0) return undefined;
    if (visitor.user === undefined || !visitor.isAdministrator) return usersUnavailablePage(visitor.user);
    if (query.get('as') === 'csv') return usersFile(await link.cluster.listUsers(), listQuery(query, 'name'));
    return query.has('user') ? showUser(visit) : showUsers(visit);
  },

  async change(visit, form) {
    if (visit.path.length > 0) return undefined;
    try {
      return await submit(visit, form);
    } catch (error) {
      // Show the form again with its input. If the cluster does not respond now either, report the original error.
      const show = visit.query.has('user') ? showUser : showUsers;
      const page = await show(visit, { form, error: asFlotillaError(error) }).catch(() => undefined);
      if (page === undefined) throw error;
      return { ...page, status: 409 };
    }
  },
};
