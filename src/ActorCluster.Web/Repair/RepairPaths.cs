using System.Globalization;
using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.Input;
using ActorCluster.Web.Keys;
using ActorCluster.Web.Routing;

namespace ActorCluster.Web.Repair;

enum RepairOperation { Inspect, ReadState, ReadCollection, Replace, Delete, CancelReminder, FireReminder, Deactivate }

/// <summary>Reads a repair request from the path and the query of an HTTP request.</summary>
static class RepairPaths
{
    public const string Grain = "/v1/kinds/{kind}/grains/{identity}";
    public const string State = Grain + "/state";
    public const string Collection = Grain + "/collections/{name}";

    public const string Erasures = "/v1/erasures";

    const int KindSegment = 3, IdentitySegment = 5, NameSegment = 7;

    static readonly PathPattern GrainPattern = new(Grain), StatePattern = new(State), CollectionPattern = new(Collection);

    /// <summary>Returns the query parameters of a repair route, or null if the request is for no route that has any.</summary>
    public static string[]? ParametersOf(string method, ReadOnlySpan<char> path) => method switch
    {
        "GET" when CollectionPattern.Matches(path, out _) => ["after", "limit"],
        "GET" when GrainPattern.Matches(path, out _) || StatePattern.Matches(path, out _) => ["enum-names"],
        "PUT" when StatePattern.Matches(path, out _) => ["version", "allow-unknown"],
        "DELETE" when StatePattern.Matches(path, out _) => ["version"],
        _ => null,
    };

    public static Failure? TryRead(RepairOperation operation, string path, IQueryCollection query, out RepairRequest request)
    {
        var segments = path.Split('/');
        Failure? invalid = null;
        request = operation switch
        {
            RepairOperation.Inspect => new() { Inspect = new() },
            RepairOperation.ReadState => new() { Inspect = new() { Restricted = true } },
            RepairOperation.ReadCollection => new() { ReadCollection = new() { Name = Decode(NameSegment, "name") } },
            RepairOperation.Replace => new() { Replace = new() },
            RepairOperation.Delete => new() { Delete = true },
            RepairOperation.CancelReminder => new() { CancelReminder = Decode(NameSegment, "name") },
            RepairOperation.FireReminder => new() { FireReminder = Decode(NameSegment, "name") },
            RepairOperation.Deactivate => new() { Deactivate = true },
            _ => throw new ArgumentOutOfRangeException(nameof(operation)),
        };
        (request.Kind, request.Identity) = (Decode(KindSegment, "kind"), Decode(IdentitySegment, "identity"));
        if (request.Inspect is { } inspect) return invalid ?? TryReadForm(query, inspect);
        if (request.ReadCollection is { } read) return invalid ?? TryReadPage(query, read);
        return invalid ?? (operation is RepairOperation.Replace or RepairOperation.Delete ? TryReadConditions(query, request) : null);

        string Decode(int segment, string field)
        {
            if (KvPath.TryDecode(segments[segment], out var text) is not { } wrong) return text;
            invalid ??= Failures.NotExecuted(wrong.Code, wrong.Message.Replace("key", field, StringComparison.Ordinal));
            return "";
        }
    }

    static Failure? TryReadForm(IQueryCollection query, InspectGrain inspect)
    {
        var invalid = QueryCheck.TryReadFlag(query, "enum-names", out var enumNames);
        inspect.EnumNames = enumNames;
        return invalid;
    }

    static Failure? TryReadPage(IQueryCollection query, ReadCollection read)
    {
        var limit = RepairRules.DefaultPageItems;
        if (query.TryGetValue("limit", out var text) && !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out limit))
            return Failures.NotExecuted(ErrorCode.InvalidArgument, $"limit is not a valid number; expected 1 to {RepairRules.MaxPageItems}");
        (read.After, read.Limit) = (query["after"].ToString(), limit);
        return null;
    }

    static Failure? TryReadConditions(IQueryCollection query, RepairRequest request)
    {
        var text = query["version"].ToString();
        if (ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version)) request.IfVersion = version;
        else if (text != "any")
            return Failures.NotExecuted(ErrorCode.InvalidArgument, "version is missing or invalid; expected the grain's version, or 'any'");
        var invalid = QueryCheck.TryReadFlag(query, "allow-unknown", out var allowUnknown);
        request.Replace?.AllowUnknown = allowUnknown;
        return invalid;
    }
}
