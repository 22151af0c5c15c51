using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Protocol;

namespace ActorCluster.Web.Legacy;

/// <summary>
/// Serves /raft/status and the two Raft RPCs of the legacy key-value store. ActorCluster runs Raft on another port, so a caller of these RPCs is not
/// a member and receives only a rejection with the term.
/// </summary>
/// <param name="group">The Raft group.</param>
/// <param name="places">The nodes' addresses for this API.</param>
/// <param name="bodies">The memory budget for request bodies.</param>
/// <param name="deadlines">Creates request deadlines.</param>
/// <param name="timeout">The request timeout.</param>
sealed class RaftApi(IStoreGroup group, LegacyAddresses places, MemoryShare bodies, Deadlines deadlines, TimeSpan timeout) : ILegacyApi
{
    static readonly string[] OfVotes = ["term", "lastLogIndex", "lastLogTerm"];
    static readonly string[] OfAppends = ["term", "prevLogIndex", "prevLogTerm", "leaderCommit"];

    public async Task AnswerAsync(HttpContext http)
    {
        var deadline = deadlines.After(timeout);
        switch (http.Request.Method, http.Request.Path.Value)
        {
            case ("GET", "/raft/status"): await WriteStatusAsync(http, await group.LookAsync(deadline)); break;
            case ("POST", "/raft/requestvote"): await RefuseAsync(http, OfVotes, "voteGranted", deadline); break;
            case ("POST", "/raft/appendentries"): await RefuseAsync(http, OfAppends, "success", deadline); break;
            case (_, "/raft/status" or "/raft/requestvote" or "/raft/appendentries"):
                await FailAsync(http, StatusCodes.Status405MethodNotAllowed, "method not allowed");
                break;
            default:
                await FailAsync(http, StatusCodes.Status404NotFound, "there is only /raft/status, /raft/requestvote and /raft/appendentries"); break;
        }
    }

    async ValueTask RefuseAsync(HttpContext http, string[] numbers, string verdict, CancellationToken deadline)
    {
        var (body, unread) = await LegacyJson.ReadAsync(http, bodies, deadline);
        if (unread is not null)
        {
            await FailAsync(http, HttpErrors.StatusOf(unread), unread.Message);
            return;
        }

        if (body is null || Array.Exists(numbers, name => body[name] is { } number && number.GetValueKind() != JsonValueKind.Number))
        {
            await FailAsync(http, StatusCodes.Status400BadRequest, "invalid JSON body");
            return;
        }

        var store = await group.LookAsync(deadline);
        await LegacyJson.WriteAsync(http, StatusCodes.Status200OK, new JsonObject { ["term"] = store.Term, [verdict] = false });
    }

    ValueTask WriteStatusAsync(HttpContext http, StoreGroup store)
    {
        var status = new JsonObject
        {
            ["node_id"] = store.Self.Name,
            ["id"] = store.Self.Name,
            ["state"] = store.Role,
            ["term"] = store.Term,
            ["commitIndex"] = store.CommitIndex,
            ["lastApplied"] = store.AppliedIndex,
            ["appliedEntries"] = store.AppliedEntries,
            ["logLen"] = store.LastIndex - store.BaseIndex,
            ["lastLogIndex"] = store.LastIndex,
            ["lastLogTerm"] = store.LastTerm,
            ["logBaseIndex"] = store.BaseIndex,
            ["logBaseTerm"] = store.BaseTerm,
            ["leaderId"] = store.Leader?.Name ?? "",
            ["leaderAddr"] = places.UrlOf(store.Leader),
            ["peers"] = new JsonArray([.. store.Peers.Select(p => JsonValue.Create(places.AddressOf(p)))]),
            ["peersCount"] = store.Peers.Count,
            ["lastHeartbeatAgoMs"] = store.LeaderSilentMs,
        };
        if (store.IsLedHere)
        {
            status["nextIndex"] = OfPeers(store, log => log.Next);
            status["matchIndex"] = OfPeers(store, log => log.Match);
        }

        return LegacyJson.WriteAsync(http, StatusCodes.Status200OK, status);
    }

    JsonObject OfPeers(StoreGroup store, Func<(ulong Next, ulong Match), ulong> number) =>
        new(store.Peers.Where(p => p.Log is not null).Select(
            p => KeyValuePair.Create(places.AddressOf(p), (JsonNode?)JsonValue.Create(number(p.Log!.Value)))));

    static ValueTask FailAsync(HttpContext http, int status, string message) =>
        LegacyJson.WriteAsync(http, status, new JsonObject { ["ok"] = false, ["message"] = message });
}
