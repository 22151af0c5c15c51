using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Workflows;

// Replays the instances of a backup. Only a runner starts attempts, so no step, call or child runs.
partial class WorkflowGrain : IReplayedGrain
{
    const string HasRecordedChanges = "The history has changes that a step has made to its variables. It replays, but the instance pauses if another "
        + "step makes one. Let such steps return their values, behind flow.Patched";

    /// <summary>A retry that is not verified yet is expected to mismatch, and the runner then narrows it.</summary>
    bool IReplayedGrain.NeedsReplay(ByteString state) =>
        InstanceState.Parser.ParseFrom(state) is { Status: Status.Running, Retries: not [.., { IsVerified: false }] };

    async Task<ReplayFinding?> IReplayedGrain.ReplayAsync(string identity, ByteString state, Func<string, IAsyncEnumerable<ByteString>> readList)
    {
        var instance = InstanceState.Parser.ParseFrom(state);
        if (Versions.FirstOrDefault(version => version.Type.Version == instance.Version) is not { } code)
            return new($"This build lacks version {instance.Version} of the workflow", Pauses: true);

        var entries = instance.ShortJournal.IsEmpty
            ? readList(EntryStore.ListName).Select(bytes => Entry.Parser.ParseFrom(bytes))
            : EntryStore.Decode(instance.ShortJournal, skipped: 0).ToAsyncEnumerable();
        var scope = new ExecutionScope(this, code);
        var stuck = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var execution = new Execution(code.Type, scope.CreateWorkflow, identity, instance, NullLogger.Instance)
        {
            MaxBlockingTime = Host.Options.MaxBlockingTime,
            IsStrict = Host.IsStrict,
            OnStuck = () => stuck.TrySetException(new TimeoutException($"The code of {Kind}/{identity} never reaches its next await.")),
        };
        try
        {
            if (await await Task.WhenAny(Task.Run(() => FindMismatchAsync(execution, entries)), stuck.Task) is { } cause)
                return new(cause, Pauses: true);
            return execution.HasRecordedChanges ? new(HasRecordedChanges, Pauses: false) : null;
        }
        finally
        {
            await scope.ReleaseAsync();
        }
    }

    /// <summary>The execution's own fault can quote inputs, keys and exception messages, so this describes only where it arose.</summary>
    static async Task<string?> FindMismatchAsync(Execution execution, IAsyncEnumerable<Entry> entries)
    {
        await foreach (var entry in entries)
        {
            execution.Apply(entry);
            if (execution.Fault is null) continue;
            var recorded = Describe(entry.Kind, entry.Name);
            if (entry.Type == EntryType.Started) return "The code cannot be created, cannot read its input, or does not reach its first operation";
            if (entry.Kind == OperationKind.None) return $"The code cannot continue at an entry of the type {entry.Type}";
            if (entry.Type != EntryType.Scheduled || entry.Kind == OperationKind.Update) return $"The code cannot continue after {recorded}";
            if (execution.Find(entry.Operation) is not { } begun) return $"The history has {recorded}, which the code does not begin";
            return begun.Kind == entry.Kind && begun.Name == entry.Name
                ? $"The code begins {recorded} for another item or key than the history"
                : $"The history has {recorded} where the code begins {Describe(begun.Kind, begun.Name)}";
        }

        return execution.UnconfirmedOrder is null ? null : "Repeated operations capture other values, so an operator must confirm their order";
    }

    /// <summary>A name can be built from data, as in $"mail {address}". The runtime interns only the names that are literals in code.</summary>
    static string Describe(OperationKind kind, string name) => string.IsInterned(name) is null
        ? $"an operation of the kind {kind}"
        : $"the {new Entry { Kind = kind, Name = name }.Describe()}";
}
