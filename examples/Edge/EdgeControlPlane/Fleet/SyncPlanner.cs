using System.Security.Cryptography;
using System.Text.Json;

namespace EdgeControlPlane;

/// <summary>
/// Computes the actions that bring a node to its desired state: schemas first, then added functions, then removed functions, each in a fixed order.
/// The same state always produces the same plan, including its ID.
/// </summary>
public static class SyncPlanner
{
    /// <summary>
    /// The maximum number of schemas in a plan. If more are pending, the plan contains only schemas and keeps the node's revision, so the node
    /// requests another plan.
    /// </summary>
    public const int MostSchemas = 8;

    /// <param name="node">The node to plan for.</param>
    /// <param name="target">The node's desired state.</param>
    /// <param name="present">The node's current state.</param>
    /// <param name="schemas">The schemas that follow the node's version, at most <see cref="MostSchemas"/>.</param>
    public static SyncPlan Plan(NodeInfo node, Target target, PresentState present, IReadOnlyList<Schema> schemas)
    {
        var isWhole = schemas.Count == 0 || schemas[^1].Version >= target.SchemaVersion;
        var steps = schemas.Select(Apply);
        if (isWhole) steps = steps.Concat(ToAdd(target, present).Select(Add)).Concat(ToRemove(target, present).Select(Remove));
        SyncAction[] actions = [.. steps.Select((step, i) => step with { Order = i + 1 })];
        var revision = isWhole ? target.Revision : node.Revision;
        return new SyncPlan(IdOf(node.Id, revision, actions), revision, actions, target.Routes);
    }

    /// <summary>Returns the state that a node has after applying a plan.</summary>
    public static PresentState After(SyncPlan plan, PresentState present)
    {
        var functions = present.Functions.ToList();
        foreach (var action in plan.Actions)
        {
            if (action.Payload.Function is not { } function) continue;
            functions.RemoveAll(f => f.Name == function.FunctionId && f.Version == function.Version);
            if (action.Type == SyncActionType.AddFunction) functions.Add(new PresentFunction(function.FunctionId, function.Version, function.Hash));
        }

        return new PresentState(plan.Actions.Select(a => a.Payload.Schema?.Version ?? 0).Append(present.SchemaVersion).Max(), functions);
    }

    static IEnumerable<FunctionVersion> ToAdd(Target target, PresentState present) => target.Functions.Select(a => a.Version)
        .Where(wanted => !present.Functions.Any(f => Is(f, wanted)))
        .OrderBy(f => f.FunctionId, StringComparer.Ordinal);

    static IEnumerable<PresentFunction> ToRemove(Target target, PresentState present) => present.Functions
        .Where(f => !target.Functions.Any(a => f.Name == a.Version.FunctionId && f.Version == a.Version.Version))
        .OrderBy(f => f.Name, StringComparer.Ordinal).ThenBy(f => f.Version);

    static bool Is(PresentFunction has, FunctionVersion wanted) =>
        (has.Name, has.Version, has.Hash) == (wanted.FunctionId, wanted.Version, wanted.Hash);

    static SyncAction Apply(Schema schema) =>
        new(SyncActionType.ApplySchema, 0, new SyncPayload(Schema: schema), $"apply schema {schema.Version}: {schema.Description}");

    static SyncAction Add(FunctionVersion function) =>
        new(SyncActionType.AddFunction, 0, new SyncPayload(function), $"run version {function.Version} of {function.FunctionId}");

    static SyncAction Remove(PresentFunction function) => new(
        SyncActionType.RemoveFunction,
        0,
        new SyncPayload(new FunctionVersion
        {
            FunctionId = function.Name,
            Version = function.Version,
            Hash = function.Hash,
            SizeBytes = 0,
            Entrypoint = "",
            MemoryPages = 0,
            MaxExecutionMs = 0,
        }),
        $"remove version {function.Version} of {function.Name}");

    static string IdOf(string node, long revision, SyncAction[] actions) =>
        Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(new { node, revision, actions }, EdgeJson.Options)))[..32];
}
