// A site that stores each order in a database of another host. /read shows what it can read, and the file "broken" breaks it.
const fs = require('fs');
const database = fs.readFileSync(`${__dirname}/database`, 'utf8').trim();

require('http').createServer(async (request, response) => {
    const url = new URL(request.url, 'http://shop');
    try {
        if (fs.existsSync(`${__dirname}/broken`)) throw new Error('broken');
        if (request.method === 'POST') await fetch(`${database}${url.pathname}`, { method: 'POST' });
        response.end(url.pathname === '/read' ? fs.readFileSync(url.searchParams.get('file')) : 'shop');
    } catch (error) {
        response.statusCode = url.pathname === '/read' ? 403 : 500;
        response.end(error.code);
    }
}).listen(3000);
