// node-postgres. Pools.ps1 describes the arguments and the output.
const { Pool } = require('pg');

const name = process.argv[2];
const pool = new Pool();
let next = 0;
let running = true;
// Without this, the loss of an idle connection ends the process.
pool.on('error', (error) => console.log(`error ${error.message}`));
process.stdin.on('end', () => (running = false)).resume();

async function write() {
  while (running) {
    const value = next++;
    try {
      await pool.query('INSERT INTO lists (key, value) VALUES ($1, $2)', [name, value]);
      console.log(value);
    } catch (error) {
      console.log(`error ${error.message}`);
    }
    await new Promise((resolve) => setTimeout(resolve, 40));
  }
}

Promise.all([write(), write(), write()]).then(() => pool.end());
