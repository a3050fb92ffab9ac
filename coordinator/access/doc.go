// Package access decides who may speak to a coordinator.
//
// On loopback, the account that started the coordinator may, and root. Where other machines can reach it, its members may.
//
// The coordinator is its own certificate authority, in the directory "access" of its home. A join token has a role and an
// expiry date. A machine or a user exchanges the token once for a certificate, and so becomes a member. Members renew
// their certificates while they use them. The token carries a digest of the authority's key, which proves to the new
// member that the right coordinator answers. Tokens and members can be revoked one by one.
//
// Every token and every member is a file of its own, replaced as a whole. The files hold digests of secrets, not the
// secrets. The authority's key is the only secret on disk: whoever can read it can impersonate any member.
package access
