// An issuer of OpenID Connect with three people, for .ci/checks/sign-in: node issuer.mjs PORT REDIRECT_URI
import { createServer } from 'node:http';
import { Provider } from 'oidc-provider';

const [port, back] = process.argv.slice(2);
const roles = { ann: ['sre'], ben: ['staff'], eve: [] };

const provider = new Provider(`http://localhost:${port}`, {
  clients: [{ client_id: 'dashboard', token_endpoint_auth_method: 'none', redirect_uris: [back] }],
  claims: { openid: ['sub', 'roles'] },
  cookies: { keys: ['of this run'] },
  features: { devInteractions: { enabled: false } },
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, roles: roles[id] }) }),
  interactions: { url: (_, interaction) => `/who/${interaction.uid}` },
  loadExistingGrant: async ({ oidc }) => {
    const grant = new oidc.provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope('openid');
    await grant.save();
    return grant;
  },
});

const answer = provider.callback();
createServer(async (request, response) => {
  if (!request.url.startsWith('/who/')) return answer(request, response);
  if (request.method === 'GET') {
    response.setHeader('Content-Type', 'text/html');
    return response.end('<!doctype html><title>Who are you?</title><form method="post"><input name="name" autofocus><button>Sign in</button></form>');
  }

  let form = '';
  for await (const part of request) form += part;
  return provider.interactionFinished(request, response, { login: { accountId: new URLSearchParams(form).get('name') } });
}).listen(port, 'localhost', () => console.log('ready'));
