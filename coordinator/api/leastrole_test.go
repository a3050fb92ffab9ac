package api

import "testing"

func TestARefusalNamesARoleThatMayCall(t *testing.T) {
	for method, allowed := range allowedRoles {
		role := leastRole(allowed)
		if named := rolesOf(role); named&allowed == 0 || (named == Admin && allowed&User != 0) {
			t.Errorf("a refusal of %s names the role %s", method, role)
		}
	}
}
