// The load that k6 gives: the nine operations of fwit's plans, by ten users with pauses.
import { sleep } from "k6";
import http from "k6/http";

const OPERATIONS = ["get", "set", "setnx", "cas", "delete", "iterate", "publish", "increment", "exists"];

export const options = { vus: 10, duration: `${__ENV.SECONDS}s` };

export default function () {
  for (const name of OPERATIONS) http.get(`${__ENV.BASE}/db/${name}`, { tags: { name } });
  sleep(2);
}
