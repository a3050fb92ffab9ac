package api

import (
	"context"

	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	reflectionpb "google.golang.org/grpc/reflection/grpc_reflection_v1"

	"swath/coordinator/access"
	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// Roles is a set of roles. A caller has one of them.
type Roles uint8

// The roles of callers.
const (
	Viewer     Roles = 1 << iota // reads sweeps, results and logs
	User                         // does that, submits sweeps, and changes them
	Admin                        // does all of that, and decides about workers
	Worker                       // runs trials: what it is given, and what it reports
	Unenrolled                   // has no certificate yet
	Anyone                       // needs neither a certificate nor TLS, like a Kubernetes probe
)

const (
	readers = Viewer | User | Admin
	writers = User | Admin
)

// allowedRoles maps every method of the server to the roles that may call it.
var allowedRoles = map[string]Roles{
	pb.SweepService_ListSweeps_FullMethodName:   readers,
	pb.SweepService_GetSweep_FullMethodName:     readers,
	pb.SweepService_WatchSweep_FullMethodName:   readers,
	pb.SweepService_ListTrials_FullMethodName:   readers,
	pb.SweepService_QueryTrials_FullMethodName:  readers,
	pb.SweepService_ListMetrics_FullMethodName:  readers,
	pb.SweepService_FindTrials_FullMethodName:   readers,
	pb.SweepService_ReadSeries_FullMethodName:   readers,
	pb.SweepService_ReadLog_FullMethodName:      readers,
	pb.SweepService_ExplainTrial_FullMethodName: readers,
	pb.SweepService_FindReusable_FullMethodName: readers,
	pb.SweepService_ListPeople_FullMethodName:   readers,
	pb.SweepService_ListActs_FullMethodName:     readers,
	// A worker calls this method when it starts, to see whether it can reach the coordinator.
	pb.SweepService_ListWorkers_FullMethodName: readers | Worker,

	pb.SweepService_Submit_FullMethodName:        writers,
	pb.SweepService_CancelSweep_FullMethodName:   writers,
	pb.SweepService_PauseSweep_FullMethodName:    writers,
	pb.SweepService_ResumeSweep_FullMethodName:   writers,
	pb.SweepService_StopTrials_FullMethodName:    writers,
	pb.SweepService_DiscardTrials_FullMethodName: writers,
	pb.SweepService_TagTrials_FullMethodName:     writers,
	pb.SweepService_RerunSweep_FullMethodName:    writers,
	pb.SweepService_ExtendTrials_FullMethodName:  writers,
	pb.SweepService_RereadSweep_FullMethodName:   writers,
	pb.SweepService_EditSweep_FullMethodName:     writers,
	pb.SweepService_RemoveSweep_FullMethodName:   writers,
	pb.SweepService_CleanSweep_FullMethodName:    writers,
	pb.SweepService_RestoreSweep_FullMethodName:  writers,
	pb.ImportService_ImportSweep_FullMethodName:  writers,
	pb.SweepService_Backup_FullMethodName:        Admin,
	pb.SweepService_AdmitWorker_FullMethodName:   Admin,

	pb.SweepService_ReportLauncher_FullMethodName: Admin,

	pb.WorkerService_Session_FullMethodName:              Worker,
	pb.CheckpointService_UploadCheckpoint_FullMethodName: Worker,
	pb.CheckpointService_ReportFiles_FullMethodName:      Worker,
	pb.CheckpointService_ReadCheckpoint_FullMethodName:   readers | Worker,
	pb.CheckpointService_ListCheckpoints_FullMethodName:  readers,

	pb.CheckpointService_ReportSharedStorage_FullMethodName: Worker,
	pb.CheckpointService_SupplyChunk_FullMethodName:         Worker,

	pb.CodeService_UploadCode_FullMethodName:          writers,
	pb.CodeService_FindData_FullMethodName:            writers,
	pb.CodeService_GetSourceText_FullMethodName:       writers,
	pb.CodeService_CompareCode_FullMethodName:         writers,
	pb.CodeService_LocateData_FullMethodName:          Worker,
	pb.ArtifactService_UploadArtifacts_FullMethodName: Worker,
	pb.ArtifactService_ListArtifacts_FullMethodName:   readers,
	pb.ArtifactService_ReadArtifact_FullMethodName:    readers,

	pb.AccessService_Join_FullMethodName:        Unenrolled | readers | Worker,
	pb.AccessService_Renew_FullMethodName:       readers | Worker,
	pb.AccessService_CreateToken_FullMethodName: Admin,
	pb.AccessService_ListAccess_FullMethodName:  Admin,
	pb.AccessService_Revoke_FullMethodName:      Admin,

	pb.AccessService_GetDashboard_FullMethodName: readers,

	healthpb.Health_Check_FullMethodName:                              readers | Worker | Anyone,
	healthpb.Health_List_FullMethodName:                               readers | Worker,
	healthpb.Health_Watch_FullMethodName:                              readers | Worker,
	reflectionpb.ServerReflection_ServerReflectionInfo_FullMethodName: readers,
	"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo":  readers,
}

// isReadOnly reports whether a method changes no state.
func isReadOnly(method string) bool {
	switch method {
	case pb.AccessService_Join_FullMethodName, pb.AccessService_Renew_FullMethodName:
		return false
	case pb.AccessService_ListAccess_FullMethodName, pb.SweepService_Backup_FullMethodName,
		pb.CodeService_GetSourceText_FullMethodName, pb.CodeService_CompareCode_FullMethodName:
		return true
	}
	return allowedRoles[method]&Viewer != 0
}

// rolesOf returns the roles that a member's role includes.
func rolesOf(r sweeps.Role) Roles {
	switch r {
	case sweeps.RoleViewer:
		return Viewer
	case sweeps.RoleResearcher: // the coordinator decides whose sweeps they change
		return User
	case sweeps.RoleAdmin:
		return Admin
	case sweeps.RoleWorker:
		return Worker
	case sweeps.RoleOwner:
		return Admin | Worker
	}
	return 0
}

// leastRole returns the allowed role with the fewest rights. It is the worker's only if no other role is allowed.
func leastRole(allowed Roles) sweeps.Role {
	for _, r := range []sweeps.Role{sweeps.RoleViewer, sweeps.RoleResearcher, sweeps.RoleAdmin} {
		if rolesOf(r)&allowed != 0 {
			return r
		}
	}
	return sweeps.RoleWorker
}

// authorizeCall returns an error if the caller may not call the method.
func (o Options) authorizeCall(ctx context.Context, method string) error {
	allowed := allowedRoles[method]
	who := callerOf(ctx)
	switch {
	case allowed&Anyone != 0:
		return nil
	case o.Access == nil && o.OwnAccount:
		return who.err
	case o.Access == nil:
		return nil
	}
	if who.encrypted && allowed&Unenrolled != 0 {
		return nil
	}
	if who.err == nil {
		who.err = o.Access.CheckMembership(who.Member)
	}
	if who.err == nil && rolesOf(who.Role)&allowed == 0 {
		who.err = access.RoleError(who.Member, leastRole(allowed))
	}
	return who.err
}

// workerAuthorizer returns an error if the caller may not act for a worker.
type workerAuthorizer func(ctx context.Context, worker sweeps.WorkerID) error

// authorizeWorker is the workerAuthorizer of these options.
func (o Options) authorizeWorker(ctx context.Context, worker sweeps.WorkerID) error {
	if o.Access == nil {
		return nil
	}
	return o.Access.AuthorizeWorker(callerOf(ctx).ID, worker)
}
