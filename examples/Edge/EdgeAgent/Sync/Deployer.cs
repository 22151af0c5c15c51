using System.Text.Json;
using Edge.Contracts;
using EdgeAgent.Cache;
using EdgeAgent.Data;
using EdgeAgent.Hot;
using EdgeAgent.Serving;
using EdgeAgent.Wasm;
using Microsoft.Data.Sqlite;

namespace EdgeAgent.Sync;

/// <summary>Applies plans, and rolls a function back to its previous version if it fails soon after going live. Changes run one at a time.</summary>
public sealed class Deployer(
    string stateFile, EdgeDatabase database, ArtifactCache cache, FunctionStarter starter, HotInstances instances, AgentMetrics metrics,
    TimeSpan probation, TimeProvider time, ILogger<Deployer> logger)
{
    readonly SemaphoreSlim _gate = new(1);
    readonly List<ServedFunction> _prepared = [];
    volatile CancellationTokenSource _interrupt = new();
    volatile IReadOnlyList<FunctionState> _failed = [];
    volatile ServingTable _table = ServingTable.Empty;

    public ServingTable Table => _table;

    /// <summary>Occurs when function states have changed and should be reported to the control plane immediately.</summary>
    public event Action? Changed;

    public IReadOnlyList<FunctionState> States =>
    [
        .. _table.State.Functions.Select(f => State(f.Active, FunctionStanding.Ready)),
        .. _table.State.Functions.Select(f => f.Previous).OfType<FunctionVersion>().Select(v => State(v, FunctionStanding.Cached)),
        .. _failed,
    ];

    /// <summary>Resumes serving the state from the agent's last run, without contacting the control plane.</summary>
    public void Restore()
    {
        var state = ReadState();
        // An interrupted sync may have applied migrations.
        Try("roll back the database", () => database.ReturnTo(state.SchemaVersion));
        foreach (var function in state.Functions)
        {
            if (Try($"start {function.Id} {function.Active.Version}", () => _prepared.Add(Start(function.Active)))) continue;
            // The control plane's next plan will deploy the function again.
            state = state.Without(function.Id, function.Active.Version) with { Revision = 0 };
        }

        Commit(state);
    }

    /// <returns>Null if the plan was applied; otherwise the failure, and the node keeps its previous state.</returns>
    public async Task<SyncFailure?> ApplyAsync(SyncPlan plan, CancellationToken ct)
    {
        await _gate.WaitAsync(ct);
        try
        {
            _interrupt = new CancellationTokenSource();
            using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(ct, _interrupt.Token);
            var transaction = new SyncTransaction(_table.State, plan, time.GetUtcNow());
            SyncFailure? failure = null;
            while (transaction.Next is { } step)
            {
                try
                {
                    await CarryOutAsync(step, transaction.HasFailed ? CancellationToken.None : interrupt.Token);
                    transaction.Done();
                }
                catch (Exception e) when (ToError(e) is { } error)
                {
                    logger.LogError("{Step} of the plan {SyncId} failed: {Failure}", step.GetType().Name, plan.SyncId, e.Message);
                    if (transaction.HasFailed) transaction.Done();
                    else transaction.Fail();
                    failure ??= new SyncFailure(error, WhoFailed(step, error));
                }
            }

            _failed = failure?.Functions ?? [];
            Try("trim the module cache", () => cache.Trim(IsNeeded));
            return failure;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Returns the functions to report as failed. A retryable error is not attributed to the function.</summary>
    static IReadOnlyList<FunctionState> WhoFailed(SyncStep step, ErrorInfo error) =>
        step is SyncStep.Prepare { Version: var version } && !error.Retryable ? [State(version, FunctionStanding.Failed, error.Message)] : [];

    /// <summary>Reads the persisted state. If the file is unreadable, the control plane's next plan restores everything.</summary>
    AgentState ReadState()
    {
        AgentState? state = null;
        if (File.Exists(stateFile))
            Try($"read {stateFile}", () => state = JsonSerializer.Deserialize<AgentState>(File.ReadAllBytes(stateFile), EdgeJson.Options));
        return state ?? new AgentState { SchemaVersion = database.Version };
    }

    bool Try(string what, Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception e) when (ToError(e) is not null)
        {
            logger.LogError("failed to {What}: {Failure}", what, e.Message);
            return false;
        }
    }

    async Task CarryOutAsync(SyncStep step, CancellationToken ct)
    {
        switch (step)
        {
            case SyncStep.Migrate migrate:
                database.Migrate(migrate.Schema);
                break;
            case SyncStep.UndoMigration undo:
                database.ReturnTo(undo.Schema.Version - 1);
                break;
            case SyncStep.Prepare prepare:
                await starter.FetchAsync(prepare.Version, ct);
                Check(prepare.Version);
                break;
            case SyncStep.Discard discard:
                Discard(discard.Version);
                break;
            case SyncStep.Commit commit:
                Commit(commit.State);
                break;
        }
    }

    ServedFunction Start(FunctionVersion version) => starter.Start(version, (function, why) => _ = RollBackAsync(function, why));

    void Check(FunctionVersion version)
    {
        var function = Start(version);
        try
        {
            function.Check();
            _prepared.Add(function);
        }
        catch (FunctionException)
        {
            instances.Retire(function);
            throw;
        }
    }

    void Discard(FunctionVersion version)
    {
        foreach (var function in _prepared.Where(p => p.Version == version)) instances.Retire(function);
        _prepared.RemoveAll(p => p.Version == version);
    }

    void Commit(AgentState state)
    {
        var before = _table;
        var after = before.With(state, _prepared);
        AtomicFile.Write(stateFile, JsonSerializer.SerializeToUtf8Bytes(state, EdgeJson.Options));
        _table = after;
        _prepared.Clear();
        foreach (var function in before.Functions.Values.Where(f => after.Functions.GetValueOrDefault(f.Version.FunctionId) != f))
            instances.Retire(function);
    }

    bool IsNeeded(CachedArtifact artifact) =>
        _table.State.Find(artifact.FunctionId) is { } f && (f.Active.Version == artifact.Version || f.Previous?.Version == artifact.Version);

    /// <summary>Returns the version to roll back to, or null if there is none or the failing version is no longer on probation.</summary>
    FunctionVersion? WayBackOf(ServedFunction failing) => _table.State.Find(failing.Version.FunctionId) is { } deployed
        && deployed.Active == failing.Version && time.GetUtcNow() - deployed.Since <= probation ? deployed.Previous : null;

    async Task RollBackAsync(ServedFunction failing, string why)
    {
        // A breaker can open repeatedly. Without a rollback target, that must not interrupt a sync that may bring a fixed version.
        if (WayBackOf(failing) is null) return;
        // A rollback takes priority over a running sync, which is undone now and retried later.
        await _interrupt.CancelAsync();
        await _gate.WaitAsync();
        try
        {
            var (functionId, now) = (failing.Version.FunctionId, time.GetUtcNow());
            if (WayBackOf(failing) is not { } previous) return;
            _prepared.Add(Start(previous));
            Commit(_table.State.RolledBack(functionId, now));
            metrics.RolledBack();
            _failed = [.. _failed, State(failing.Version, FunctionStanding.Failed, why)];
            logger.LogError(
                "rolling back {Function} from {Version} to {Previous}: {Failure}", functionId, failing.Version.Version, previous.Version, why);
        }
        catch (Exception e) when (ToError(e) is not null)
        {
            if (_table.State.Find(failing.Version.FunctionId)?.Previous is { } previous) Discard(previous);
            logger.LogError("cannot roll back {Function} to its previous version: {Failure}", failing.Version.FunctionId, e.Message);
        }
        finally
        {
            _gate.Release();
        }

        Changed?.Invoke();
    }

    /// <summary>Converts an expected exception to an error, or returns null for an unexpected one.</summary>
    static ErrorInfo? ToError(Exception e) => e switch
    {
        SchemaException s => Failed(s.Message, isRetryable: false, ("migration_version", $"{s.Version}"), ("sql_error", s.SqlError)),
        ControlPlaneException c => Failed(c.Message, c.Error.Retryable),
        OperationCanceledException => Failed("it was interrupted", isRetryable: true),
        FunctionException or InvalidDataException or JsonException or SqliteException => Failed(e.Message, isRetryable: false),
        IOException or UnauthorizedAccessException => Failed(e.Message, isRetryable: true),
        _ => null,
    };

    static FunctionState State(FunctionVersion version, FunctionStanding standing, string? error = null) =>
        new(version.FunctionId, version.Version, standing, error);

    static ErrorInfo Failed(string message, bool isRetryable, params (string Key, string Value)[] details) =>
        new("SYNC_FAILED", message, isRetryable, details.Length > 0 ? details.ToDictionary(d => d.Key, d => d.Value) : null);
}

/// <param name="Error">The cause, and whether it is retryable.</param>
/// <param name="Functions">The functions that could not run.</param>
public sealed record SyncFailure(ErrorInfo Error, IReadOnlyList<FunctionState> Functions);
