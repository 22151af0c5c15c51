using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Queries;

/// <summary>The limits of a query, which both the caller and the partition check.</summary>
static class QueryRules
{
    public const int MaxConditions = 32;
    public const int MaxQueryBytes = 16 * 1024;

    /// <summary>A page ends with the grain that exceeds this size.</summary>
    public const int MaxPageBytes = 1024 * 1024;

    public static Failure? Check(GrainQuerySpec query) => query switch
    {
        _ when query.CalculateSize() is > MaxQueryBytes and var bytes => Invalid($"the query has {bytes} bytes; the limit is {MaxQueryBytes}"),
        _ when query.Kind.Length is 0 or > 64 || query.Kind.Contains('/', StringComparison.Ordinal) =>
            Invalid("kind must have 1 to 64 characters and must not contain '/'"),
        _ when Encoding.UTF8.GetByteCount(query.Prefix) is > Limits.MaxKeyBytes and var bytes =>
            Invalid($"prefix has {bytes} bytes; the limit is {Limits.MaxKeyBytes}"),
        { Conditions.Count: > MaxConditions and var count } => Invalid($"filter has {count} conditions; the limit is {MaxConditions}"),
        { Operation: GrainQuerySpec.Types.Operation.List, Limit: 0 or > GrainQuery.MaxPageSize } =>
            Invalid($"limit is {query.Limit}; expected 1 to {GrainQuery.MaxPageSize}"),
        _ when !Enum.IsDefined(query.Operation) || !Enum.IsDefined(query.StateForm) || query.Conditions.Any(c => !Enum.IsDefined(c.Comparison)) =>
            Invalid("this version does not know the query's operation, state_form or comparison"),
        _ => null,
    };

    public static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
