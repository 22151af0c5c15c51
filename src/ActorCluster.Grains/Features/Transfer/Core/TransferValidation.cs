using System.Text;
using ActorCluster.Calls.Transfer;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>Checks the form of a request. <see cref="ImportEncoder"/> checks the contents of its grains.</summary>
static class TransferValidation
{
    public static Failure? Check(TransferRequest request) => request switch
    {
        _ when GrainAddress.CheckKind(request.Kind) is { } wrong => Invalid(wrong),
        { Session: { } session } when (RequestValidation.CheckCaller(session) ?? RequestValidation.Check(session)) is { } wrong => wrong,
        { Page: { } page } when page.FirstHash > page.LastHash => Invalid("first_hash is greater than last_hash"),
        { Page.After: var after } => after.Length == 0 ? null : RequestValidation.CheckKey(after),
        { Part.Collection: { IsEmpty: false } key } when !CollectionKeys.IsInfo(key) => Invalid("collection is not from an earlier reply"),
        { Part.Identity: var identity } => RequestValidation.CheckKey(identity),
        { Encode: not null } or { Describe: not null } => null,
        _ => (request.Check ?? request.Write) is { } batch ? Check(batch) : Invalid("op is missing; expected page, part, check or write"),
    };

    static Failure? Check(ImportBatch batch)
    {
        var (grains, maxRows) = (batch.Grains, 2 * TransferLimits.BatchBytes / TransferLimits.RowBytes);
        if (grains.Count == 0 || grains.Count + grains.Sum(TransferSizes.ItemsOf) > maxRows)
            return Invalid($"a batch must have 1 to {maxRows} grains and items");
        // The prefixes of a grain's new collections derive from the version of the command, so the command may write that grain only once.
        if (grains.DistinctBy(grain => grain.Identity).Count() < grains.Count) return Invalid("a batch has an identity twice");
        if (grains.Any(grain => !Enum.IsDefined(grain.Step) || (grain.Step != ImportStep.Commit && grain.Staging == 0)))
            return Invalid("step must be COMMIT, or STAGE or DISCARD with a staging ID");
        if (grains.Any(grain => grain.Rewind is not null && !grain.HasIfVersion)) return Invalid("a rewind needs if_version");
        if (grains.SelectMany(grain => grain.Changes).Any(change => Encoding.UTF8.GetByteCount(change.By) > RecentChanges.MaxWriterBytes))
            return Invalid($"the writer of a change may have at most {RecentChanges.MaxWriterBytes} bytes");
        return CheckSize(batch) ?? grains.Select(grain => RequestValidation.CheckKey(grain.Identity)).FirstOrDefault(wrong => wrong is not null);
    }

    public static Failure? CheckSize(ImportBatch batch) => batch.CalculateSize() is > TransferLimits.RequestBytes and var bytes
        ? Failures.NotExecuted(ErrorCode.ValueTooLarge, $"a batch has {bytes} bytes; at most {TransferLimits.RequestBytes} are allowed")
        : null;

    static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
