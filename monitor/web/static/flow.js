// Do jobs run? What comes of a member's jobs, and of a pool's, in words and tones.

const WORDS = {
  "serves": ["jobs run", "ok"],
  "serves less than asked": ["some jobs wait", "warn"],
  "does not serve": ["jobs wait", "bad"],
  "nothing asked": ["no jobs now", "idle"],
  "not known": ["not known", "unknown"],
};
const IDLE = "nothing asked";
const TROUBLE = ["does not serve", "serves less than asked"];

/** Word and tone for what comes of a member's jobs, also of those that a fence left there; null for a daemon that does not say it. */
export function memberJobs(member) {
  if (!member.flow) return null;
  const left = member.role === "fenced" && member.flow.state === IDLE && member.flow.waiting;
  return left ? WORDS["does not serve"] : WORDS[member.flow.state] ?? WORDS["not known"];
}

/** The same for a pool, of the members that should serve it; null where none does, or nothing is said. */
export function poolJobs(pool) {
  const states = new Set(pool.members.filter((item) => ["active", "overflow", "shed"].includes(item.role) && item.flow).map((item) => item.flow.state));
  if (!states.size) return null;
  const bad = TROUBLE.filter((state) => states.has(state));
  if (bad.length) return WORDS[bad[0] === "does not serve" && states.size === 1 ? bad[0] : "serves less than asked"];
  const found = ["serves", "not known", IDLE].find((state) => states.has(state));
  return WORDS[found === IDLE && pool.flow?.waiting ? "serves less than asked" : found];
}

/** Whether jobs wait that should run in this member. */
export function stalled(member) {
  return member.role === "active" && TROUBLE.includes(member.flow?.state);
}

/** How many jobs run in a member; 0 where no source says so. */
export function runningJobs(member) {
  return member.flow?.running ?? member.service?.running ?? 0;
}
