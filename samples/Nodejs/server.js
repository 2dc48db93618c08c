// Takes orders by HTTP and WebSocket. It has no SIGTERM handler, so requests in flight depend on the node's drain.
import { setTimeout } from "node:timers/promises";
import express from "express";
import pg from "pg";
import { WebSocketServer } from "ws";

const database = new pg.Pool({ user: "shop", database: "shop" });

async function placeOrder(item) {
  await database.query("INSERT INTO orders (item) VALUES ($1)", [item]);
  return { item, version: process.env.VM_VERSION };
}

const app = express();
app.post("/orders", express.urlencoded(), async (request, response) => {
  const order = await placeOrder(request.body.item);
  await setTimeout(Number(request.body.delay));
  response.status(201).json(order);
});

new WebSocketServer({ server: app.listen(8000), path: "/orders" }).on("connection", (socket) => {
  socket.on("error", console.error);
  socket.on("message", async (item) => socket.send(JSON.stringify(await placeOrder(item.toString()))));
});
