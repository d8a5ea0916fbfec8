/** API types for clients of the protected service. */

export interface ClientAccount {
  client: string;
  roles: string[];
  createdAt: string;
  createdBy: string;
  lastSeenAt: string | null;
  revokedAt: string | null;
  /** After a rotation: until when the previous key is still accepted. */
  previousKeyUntil: string | null;
  blocked: boolean;
}
