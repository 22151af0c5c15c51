using System.Buffers.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Op = ActorCluster.Protocol.Grains.RepairRequest.OpOneofCase;

namespace ActorCluster.Calls;

/// <summary>Defines the limits and the validation of repair requests, which callers and leaders share.</summary>
static class RepairRules
{
    public const int DefaultPageItems = 100;

    public const int MaxPageItems = 1_000;

    /// <summary>A page of a collection ends with the item that exceeds this size.</summary>
    public const int MaxPageBytes = 512 * 1024;

    /// <summary>The maximum number of pending sends, of dead letters from a grain, and of dead letters to it that an inspection lists.</summary>
    public const int ListedDeliveries = 100;

    public static bool IsRead(RepairRequest request) => request.OpCase is Op.Inspect or Op.ReadCollection;

    /// <summary>Returns the fault of a request, or null.</summary>
    public static Failure? Check(RepairRequest request) =>
        CheckTarget(request) ?? request.OpCase switch
        {
            Op.None => Invalid(
                "op is missing; expected inspect, read_collection, replace, delete, cancel_reminder, fire_reminder, deactivate or migrate"),
            Op.ReadCollection => Check(request.ReadCollection),
            Op.Replace => CallLimits.CheckValue("state", request.Replace.Json.Length),
            Op.Delete when !request.Delete => Invalid("delete is false; expected true"),
            Op.CancelReminder => CallLimits.CheckKey("name", request.CancelReminder),
            Op.FireReminder => CallLimits.CheckKey("name", request.FireReminder),
            _ => null,
        };

    static Failure? CheckTarget(RepairRequest request) => request switch
    {
        { KeepVersion: not null, Scope: null } or { Erase.Action: not EraseAction.CheckNode, Scope: null } => Invalid("scope is missing"),
        { KeepVersion: not null } => CallLimits.CheckKey("kind", request.Kind),
        { Erase: { } step } => ErasureRules.Check(request.Identity, step),
        { Scope: not null } => Invalid("scope does not apply to this operation"),
        _ => CallLimits.CheckKey("kind", request.Kind) ?? CallLimits.CheckKey("identity", request.Identity),
    };

    static Failure? Check(ReadCollection read) =>
        read.Limit is < 1 or > MaxPageItems ? Invalid($"limit is {read.Limit}; expected 1 to {MaxPageItems}")
        : !Base64Url.IsValid(read.After) ? Invalid("after is not a valid position; expected the `next` of the previous page")
        : CallLimits.CheckKey("name", read.Name);

    static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
