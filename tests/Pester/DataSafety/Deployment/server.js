// Shows its APP_ variables. APP_MODE makes it fail, and /slow takes longer than the 10 s that connections get to drain.
const fs = require('fs');
if (process.env.APP_MODE === 'crash') require('left-out');
const variables = Object.entries(process.env).filter(([name]) => name.startsWith('APP_'));
const page = `shop ${variables.map(pair => pair.join('=')).sort().join(' ')}`.trim();

require('http').createServer((request, response) => {
    response.statusCode = process.env.APP_MODE === 'deny' ? 401 : 200;
    if (request.url !== '/slow') return response.end(process.env.APP_MODE === 'empty' ? '' : page);
    response.flushHeaders();
    setTimeout(() => response.end(page), 15000);
}).listen(3000);
