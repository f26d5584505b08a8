/** A user account, as the platform authenticated it. */
export interface Identity {
  readonly via: "slack" | "discord" | "console" | "web" | "agent";
  /** At the web console, the name of the person who signed in; of an agent, its own name. */
  readonly id: string;
}

/** Who types or clicks, and where. The authorizer knows which person that is. */
export interface Caller extends Identity {
  /** The platform's id of the channel; `null` at the consoles, and for an agent, whose channel is in the configuration. */
  readonly channel: string | null;
  /** People of other organisations can read the channel. */
  readonly external?: boolean;
  /** At the machine's console: the user who logged in and types, where `id` only names whose rights are used. */
  readonly login?: string;
  /** Why an agent proposes a change. Without a reason it can only read. */
  readonly reason?: string;
}

/** Whether only the caller sees what is answered, because Nonet serves the session itself. */
export const isPrivateSession = ({ via }: Identity): boolean => via === "console" || via === "web";

/** A user of the machine, at its console. `login` is who types there as the owner, with the rights of `user`. */
export const consoleCaller = (user: string, login?: string): Caller => ({
  via: "console",
  id: user,
  channel: null,
  ...(login === undefined ? {} : { login }),
});

/** A person who signed in at the web console. */
export const webCaller = (name: string): Caller => ({ via: "web", id: name, channel: null });

/** An agent that has shown its token. */
export const agentCaller = (name: string): Caller => ({ via: "agent", id: name, channel: null });
