using System.Text.RegularExpressions;

namespace EdgeControlPlane;

/// <summary>The validation rules for requests.</summary>
public static partial class Rules
{
    const int MaxLabels = 50;
    const int MaxSql = 50_000;

    public static Problems Check(this RegisterNode node)
    {
        var problems = new Problems()
            .Text("name", node.Name, 255)
            .Text("region", node.Region, 100)
            .If(node.Key is not null and not { Length: 64 }, "key", $"has {node.Key?.Length} characters; expected 64 random characters")
            .If(node.Labels?.Count > MaxLabels, "labels", $"has {node.Labels?.Count} entries; {MaxLabels} are allowed");
        foreach (var (name, value) in node.Labels ?? new Dictionary<string, string>())
        {
            problems.If(!IsName(name), $"labels.{name}", "is not a valid name; use at most 100 letters, digits and _ . -")
                .If(value is null or { Length: > 255 } || value.Contains('\''), $"labels.{name}", "must have at most 255 characters, and no '");
        }

        return problems;
    }

    public static Problems Check(this Heartbeat beat) => new Problems()
        .If(beat.CpuPercent is not (null or (>= 0 and <= 100_000)), "cpu_percent", "must be between 0 and 100000")
        .If(beat.MemBytes < 0, "mem_bytes", "must not be negative")
        .If(beat.Functions?.Count > 1000, "functions", $"has {beat.Functions?.Count} entries; 1000 are allowed")
        .If(beat.Functions?.Any(f => f is null || !IsName(f.FunctionId)) == true, "functions", "must each have a valid function_id");

    public static Problems Check(this PresentState present) => new Problems()
        .If(present.SchemaVersion < 0, "schema_version", "must not be negative")
        .If(present.Functions is null, "functions", "is missing")
        .If(present.Functions?.Count > 1000, "functions", $"has {present.Functions?.Count} entries; 1000 are allowed")
        .If(present.Functions?.Any(f => f is null || !IsName(f.Name) || f.Hash is not { Length: <= 64 }) == true,
            "functions", "must each have a name and a hash");

    public static Problems Check(this SyncAck ack) => new Problems()
        .Text("sync_id", ack.SyncId, 100)
        .If(ack.Result is null, "result", "is missing")
        .If(ack.Result?.ErrorMessage?.Length > 10_000, "result.error_message", "has more than 10000 characters")
        .If(ack.Result?.Details?.Sum(d => d.Key.Length + (d.Value?.Length ?? 0)) > 10_000, "result.details", "have more than 10000 characters")
        .If(ack.Result?.Functions?.Count > 1000, "result.functions", $"has {ack.Result?.Functions?.Count} entries; 1000 are allowed")
        .If(ack.Result?.Functions?.Any(f => f is null || !IsName(f.FunctionId)) == true, "result.functions", "must each have a valid function_id");

    public static Problems Check(this RegisterFunction function) => new Problems()
        .If(!IsName(function.Name), "name", "is not a valid name; use at most 100 letters, digits and _ . -")
        .Text("owner_project_id", function.OwnerProjectId, 100)
        .Text("entrypoint", function.Entrypoint, 100)
        .Range("memory_pages", function.MemoryPages, 1, 65_536)
        .Range("max_execution_ms", function.MaxExecutionMs, 1, 300_000)
        .If(
            function.Runtime?.ToLowerInvariant() is not ("wasm" or "wasmtime" or "wasmedge"),
            "runtime",
            "must be wasm, the only runtime that agents support")
        .Selector("pop_selector", function.PopSelector)
        .If(function.Quota is null, "quota", "is missing")
        .Range("quota.concurrent", function.Quota?.Concurrent ?? 1, 1, 100_000)
        .Range("quota.per_minute", function.Quota?.PerMinute ?? 1, 1, 100_000_000)
        .Range("quota.cpu_seconds_per_day", function.Quota?.CpuSecondsPerDay ?? 1, 1, 86_400 * 1024);

    public static Problems Check(this Deploy deploy) => new Problems()
        .If(deploy.Version < 1, "version", $"is {deploy.Version}; versions start at 1")
        .If(deploy is { TargetPop: not null, PopSelector: not null }, "target_pop", "cannot be combined with pop_selector")
        .If(
            deploy.TargetPop is [] || deploy.TargetPop?.Any(r => r is null || r.Contains('\'')) == true,
            "target_pop",
            "must name at least one region, and no name may be null or contain '")
        .Selector(deploy.TargetPop is null ? "pop_selector" : "target_pop", deploy.ToSelector())
        .If(deploy.Strategy != "pull", "strategy", "must be pull, the only supported strategy")
        .Range("max_failed_nodes", deploy.MaxFailedNodes, 0, int.MaxValue);

    public static Problems Check(this Schema schema) => new Problems()
        .Range("version", schema.Version, 1, int.MaxValue)
        .Text("up_sql", schema.UpSql, MaxSql)
        .Text("down_sql", schema.DownSql, MaxSql)
        .If(schema.Description?.Length > 1000, "description", "has more than 1000 characters");

    public static Problems Check(this Route route) => new Problems()
        .Text("host", route.Host, 253)
        .Text("path", route.Path, 500)
        .If(route.Path?.StartsWith('/') == false, "path", "must begin with /")
        .If(!IsName(route.FunctionId), "function_id", "is not a valid function name")
        .If(route.Methods is null or { Count: > 10 }, "methods", "must be a list of at most 10 methods")
        .If(route.Methods?.All(m => m is not null && Method().IsMatch(m)) == false, "methods", "must be uppercase names, such as GET")
        .Range("priority", route.Priority, -1000, 1000)
        .Selector("pop_selector", route.PopSelector);

    public static Problems Check(this NewApiKey key) => new Problems()
        .Text("name", key.Name, 100)
        .If(!Enum.IsDefined(key.Role), "role", "is not a valid role")
        .If(key.Projects?.Count > 100, "projects", $"has {key.Projects?.Count} entries; 100 are allowed")
        .If(key.Projects?.Any(p => p is null or { Length: > 100 }) == true, "projects", "must each have at most 100 characters")
        .Range("per_minute", key.PerMinute, 1, 1_000_000);

    /// <summary>Returns whether the text is valid as a path segment and as a grain identity.</summary>
    public static bool IsName(string? text) => text is not null && Name().IsMatch(text);

    [GeneratedRegex(@"^[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}\z")]
    private static partial Regex Name();

    [GeneratedRegex(@"^[A-Z]{1,20}\z")]
    private static partial Regex Method();
}
