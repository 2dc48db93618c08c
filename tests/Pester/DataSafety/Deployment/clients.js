// Sends requests, without retries, to the addresses of the last input line. It answers each line with the outcomes so far.
let clients = [], outcomes = {}, isRunning = false;

async function run(address) {
    while (isRunning) {
        const outcome = await new Promise(resolve =>
            require('http').get(`http://${address}/`, response => {
                response.on('error', error => resolve(error.code)).on('end', () => resolve(response.statusCode)).resume();
            }).on('error', error => resolve(error.code)));
        outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
        await new Promise(resolve => setTimeout(resolve, 20));
    }
}

require('readline').createInterface({ input: process.stdin }).on('close', process.exit).on('line', async line => {
    isRunning = false;
    await Promise.all(clients);
    console.log(JSON.stringify(outcomes));
    [outcomes, isRunning] = [{}, true];
    clients = line.split(' ').filter(Boolean).map(run);
});
