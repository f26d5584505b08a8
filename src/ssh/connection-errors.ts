import { OpsError } from "#core/util/errors.ts";
import type { SshEndpoint } from "./endpoint.ts";

/** The pinned key does not match, or there is none: never connect. */
export function hostKeyChangedError(endpoint: SshEndpoint, got: string | undefined): OpsError {
  const where = `${endpoint.host} port ${endpoint.port}`;
  const message =
    endpoint.hostKey.trim() === ""
      ? `No host key is known for ${endpoint.node}, so ${where} cannot be distinguished from an impostor.`
      : got === undefined
        ? `${where} no longer offers a host key of the kind that is pinned for ${endpoint.node}.`
        : `${where} answers with a different host key from the one that is pinned for ${endpoint.node} (got ${got}).`;
  return new OpsError({
    code: "host_key_changed",
    node: endpoint.node,
    message,
    state: "Nothing was sent to it.",
    hint: "If the machine was rebuilt or replaced on purpose, put its new key into the inventory. If not, someone may be intercepting the connection: do not continue.",
  });
}

/** The node knows our key not, or not for this user. */
export function accessDeniedError(endpoint: SshEndpoint, cause: unknown): OpsError {
  return new OpsError({
    code: "ssh_denied",
    node: endpoint.node,
    message: `${endpoint.host} port ${endpoint.port} does not let ${endpoint.user} in with Nonet's SSH key.`,
    hint: `Check that the public key is in the authorized_keys file of ${endpoint.user} on the node, and that sshd permits it.`,
    cause,
  });
}

/** Our own private key cannot be read. */
export function keyUnreadableError(endpoint: SshEndpoint, cause: unknown): OpsError {
  return new OpsError({
    code: "ssh_key_unreadable",
    node: endpoint.node,
    message: "Nonet's own SSH private key cannot be read.",
    hint: "It must be an unencrypted key in OpenSSH or PEM format.",
    // The cause is left out: a parser's message could quote the key.
    ...(cause instanceof TypeError ? { cause } : {}),
  });
}

/** Nobody answered in time, or what answered broke off; trying again may help. */
export function unreachableError(endpoint: SshEndpoint, cause: unknown): OpsError {
  const reason = cause instanceof Error && cause.message !== "" ? cause.message : "no answer";
  return new OpsError({
    code: "unreachable",
    node: endpoint.node,
    message: `${endpoint.host} port ${endpoint.port} cannot be reached over SSH: ${reason}.`,
    hint: "Check that the machine is running and that its firewall lets Nonet in.",
    cause,
  });
}

/** Somebody cancelled. */
export function cancelledError(node: string, state: string): OpsError {
  return new OpsError({ code: "cancelled", node, message: "It was cancelled.", state });
}
