// The token service and the storage host of a docker-registry, as hosted registries have them. Usage: FOLDER PASSWORD
import { sign, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const [folder, password] = process.argv.slice(2);
const encode = value => Buffer.from(JSON.stringify(value)).toString('base64url');
const broken = new Set();

function token() {
    const certificate = new X509Certificate(readFileSync(`${folder}/ca.crt`)).raw.toString('base64');
    const access = [{ type: 'repository', name: 'shop', actions: ['pull'] }];
    const claims = { iss: 'test', aud: 'test', exp: Math.floor(Date.now() / 1000) + 600, access };
    const body = `${encode({ alg: 'RS256', x5c: [certificate] })}.${encode(claims)}`;
    return `${body}.${sign('sha256', Buffer.from(body), readFileSync(`${folder}/ca.key`)).toString('base64url')}`;
}

const server = createServer(async (request, response) => {
    const login = request.headers.authorization;
    if (request.url.startsWith('/token')) {
        const identity = new URLSearchParams(await text(request)).get('refresh_token');
        const valid = identity ? identity === 'identity' : login === `Basic ${Buffer.from(`ci:${password}`).toString('base64')}`;
        return valid ? response.end(JSON.stringify({ access_token: token() })) : response.writeHead(401).end();
    }
    // Like S3, the storage rejects the registry's token.
    if (login) return response.writeHead(400).end();
    const blob = readFileSync(`${folder}/storage${new URL(request.url, 'http://localhost').pathname}`);
    response.writeHead(200, { 'Content-Length': blob.length });
    if (broken.has(request.url)) return response.end(blob);
    broken.add(request.url);
    response.write(blob.subarray(0, 20), () => response.destroy());
}).listen(0, '127.0.0.1', () => console.error(`listening on 127.0.0.1:${server.address().port}`));
