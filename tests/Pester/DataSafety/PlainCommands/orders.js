// The site's database and its clients. It prints the database's address. Each line of input names the hosts that get orders from
// then on, and is answered with the number of orders so far that were acknowledged, failed, lost or stored twice.
const rows = new Map(), acknowledged = [];
let clients = [], isRunning = false, failed = 0, next = 0;

const database = require('http').createServer((request, response) => {
    rows.set(request.url, (rows.get(request.url) ?? 0) + 1);
    response.end();
}).listen(0, process.argv[2], () => console.log(`http://${process.argv[2]}:${database.address().port}`));

async function run(address) {
    while (isRunning) {
        const order = `/orders/${next++}`;
        const reply = await fetch(`http://${address}${order}`, { method: 'POST' }).catch(() => null);
        await reply?.text();
        if (reply?.ok) acknowledged.push(order);
        else failed++;
        await new Promise(resolve => setTimeout(resolve, 20));
    }
}

require('readline').createInterface({ input: process.stdin }).on('close', process.exit).on('line', async line => {
    isRunning = false;
    await Promise.all(clients);
    const lost = acknowledged.filter(order => !rows.has(order)).length;
    const doubled = [...rows.values()].filter(count => count > 1).length;
    console.log(JSON.stringify({ acknowledged: acknowledged.length, failed, lost, doubled }));
    isRunning = true;
    clients = line.split(' ').filter(Boolean).map(run);
});
