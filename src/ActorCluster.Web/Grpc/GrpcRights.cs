using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.V1;
using ActorCluster.Web.Queries;
using Google.Protobuf;

namespace ActorCluster.Web.Grpc;

/// <summary>Determines the rights that a call requires. A request type that is not listed requires an operator.</summary>
static class GrpcRights
{
    public static AccessRight Of(IMessage request) => request switch
    {
        GetKeyRequest get => new(AccessRole.Reader, AccessScope.Keys, get.Key),
        ListKeysRequest list => new(AccessRole.Reader, AccessScope.Keys, list.Prefix),
        WatchKeysRequest watch =>
            new(AccessRole.Reader, AccessScope.Keys, watch.KeysCase == WatchKeysRequest.KeysOneofCase.Key ? watch.Key : watch.Prefix),
        PutKeyRequest put => new(AccessRole.Writer, AccessScope.Keys, put.Key),
        DeleteKeyRequest delete => new(AccessRole.Writer, AccessScope.Keys, delete.Key),
        AddToKeyRequest add => new(AccessRole.Writer, AccessScope.Keys, add.Key),
        ExtendKeyRequest extend => new(AccessRole.Writer, AccessScope.Keys, extend.Key),
        GrantLeaseRequest grant => new(AccessRole.Writer, AccessScope.Keys, grant.Prefix),
        KeepLeaseAliveRequest keep => new(AccessRole.Writer, AccessScope.Keys, LeaseIds.PrefixOf(keep.Id)),
        RevokeLeaseRequest revoke => new(AccessRole.Writer, AccessScope.Keys, LeaseIds.PrefixOf(revoke.Id)),
        GetLeaseRequest get => new(AccessRole.Reader, AccessScope.Keys, LeaseIds.PrefixOf(get.Id)),
        ListTablesRequest => new(AccessRole.Reader, AccessScope.Tables),
        GetItemRequest get => new(AccessRole.Reader, AccessScope.Tables, get.Table),
        QueryRequest query => new(AccessRole.Reader, AccessScope.Tables, query.Table),
        ScanRequest scan => new(AccessRole.Reader, AccessScope.Tables, scan.Table),
        CreateTableRequest create => new(AccessRole.Writer, AccessScope.Tables, create.Table),
        DropTableRequest drop => new(AccessRole.Writer, AccessScope.Tables, drop.Table),
        PutItemRequest put => new(AccessRole.Writer, AccessScope.Tables, put.Table),
        UpdateItemRequest update => new(AccessRole.Writer, AccessScope.Tables, update.Table),
        DeleteItemRequest delete => new(AccessRole.Writer, AccessScope.Tables, delete.Table),
        ListGrainsRequest list => GrainQueryOperations.RightOf(list.Kind, list.Scan),
        GetGrainCountRequest count => GrainQueryOperations.RightOf(count.Kind, count.Scan),
        ListGrainIndexesRequest indexes => GrainQueryOperations.RightOf(indexes.Kind, scans: false),
        InspectGrainRequest inspect => new(AccessRole.Reader, AccessScope.Kinds, inspect.Kind),
        ListGrainItemsRequest items => new(AccessRole.Reader, AccessScope.Kinds, items.Kind),
        // Whether a method is read-only is checked when the grain is called.
        CallGrainRequest call => new(AccessRole.Reader, AccessScope.Kinds, call.Kind),
        LocateGrainRequest locate => new(AccessRole.Reader, AccessScope.Kinds, locate.Kind),
        ListKindsRequest or GetMembersRequest or GetPartitionsRequest or GetGroupsRequest or GetDeadLetterSummaryRequest => AccessRight.Look,
        _ => AccessRight.Operate,
    };
}
