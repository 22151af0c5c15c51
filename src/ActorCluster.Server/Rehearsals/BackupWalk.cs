using System.Runtime.CompilerServices;
using ActorCluster.Calls.Transfer;
using ActorCluster.Client.Backups;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Rehearsals;

/// <summary>Passes the data of a backup to the checks of its kinds. It holds one piece of one partition at a time.</summary>
sealed class BackupWalk(BackupPoint point, HostedKinds hosted, RehearsalOptions options) : IAsyncDisposable
{
    /// <summary>A history follows the states of all grains, so replays wait. In a manual backup, each batch reads its partition again.</summary>
    const int MaxWaitingReplays = 20_000;

    readonly RehearsalReport _report = new(point.Time, options.Sample);
    readonly Dictionary<string, (KindCheck? Check, string? Problem)> _kinds = new(StringComparer.Ordinal);
    readonly List<(string Kind, string Identity)> _replays = [];

    /// <summary>The sample is the lowest hashes, so that the other partitions need not be read.</summary>
    readonly ulong _lastHash = options.Sample < 1 ? (ulong)(options.Sample * ulong.MaxValue) : ulong.MaxValue;

    /// <summary>The collections of the grain whose rows are being read, which can continue in the next piece.</summary>
    readonly List<(ByteString Prefix, DeclaredCollection Declared)> _collections = [];
    (string Kind, string Identity) _owner = ("", "");

    public async Task<RehearsalReport> RunAsync(CancellationToken ct)
    {
        var parts = point.Manifest.Parts.Where(part => part.FirstHash <= _lastHash).ToList();
        var progress = new ProgressCounter(options.Progress, parts.Count);
        foreach (var part in parts)
        {
            await foreach (var piece in point.PiecesAsync(part, ct).ConfigureAwait(false))
            {
                foreach (var chunk in piece.Parts.Where(chunk => chunk.Part == Restore.GrainsPart)) Check(GrainStates.Parser.ParseFrom(chunk.State));
                if (_replays.Count >= MaxWaitingReplays) await ReplayAsync(ct).ConfigureAwait(false);
                progress.Add(part.Partition, piece.CalculateSize());
            }

            await ReplayAsync(ct).ConfigureAwait(false);
            progress.Finish(part.Partition);
        }

        return _report;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (check, _) in _kinds.Values)
        {
            if (check?.Grain.Lease is { } lease) await lease.DisposeAsync().ConfigureAwait(false);
        }
    }

    void Check(GrainStates chunk)
    {
        foreach (var grain in chunk.Grains.Where(grain => IsSelected(grain.Kind, grain.Identity))) Check(grain);
        foreach (var owner in chunk.Collections.Where(owner => IsSelected(owner.Kind, owner.Identity))) Check(owner);

        // A message is stored with its sender.
        var messages = chunk.Channels.SelectMany(channel => channel.Pending);
        foreach (var pending in messages.Where(pending => IsSelected(pending.Message.Kind, pending.Sender.Identity))) Check(pending);
    }

    void Check(GrainState grain)
    {
        _report.Grains++;
        if (CheckOf(grain.Kind, grain.Identity, "A grain is stored") is not { } check) return;
        if (check.Grain is not IReplayedGrain replayed) check.CheckState(grain);
        else if (replayed.NeedsReplay(grain.State))
        {
            // Its only reminder needs the same code as the replay.
            _replays.Add((grain.Kind, grain.Identity));
            return;
        }

        foreach (var reminder in grain.Reminders)
        {
            _report.Reminders++;
            var tick = new ReminderTick { Name = reminder.Name, DueMs = reminder.DueMs };
            check.CheckCall(grain.Identity, new GrainCall { MessageType = reminder.MessageType, Message = reminder.Message, Tick = tick });
        }
    }

    /// <summary>A grain's descriptions of its collections precede their items. A kind that cannot be used was reported with the state.</summary>
    void Check(GrainCollectionRows owner)
    {
        if (_kinds.GetValueOrDefault(owner.Kind).Check is not { Grain: not IReplayedGrain } check) return;
        if (_owner != (owner.Kind, owner.Identity)) _collections.Clear();
        _owner = (owner.Kind, owner.Identity);
        foreach (var row in owner.Rows)
        {
            if (CollectionShapes.NameOf(row.Key) is { } name)
            {
                var stored = CollectionInfo.Parser.ParseFrom(row.Value);
                if (check.Open(owner.Identity, name, stored) is { } opened) _collections.Add((stored.Prefix, opened));
            }
            else if (_collections.Find(each => row.Key.Span.StartsWith(each.Prefix.Span)) is ({ } prefix, { } declared))
            {
                _report.Items++;
                check.CheckItem(owner.Identity, declared, ByteString.CopyFrom(row.Key.Span[prefix.Length..]), row.Value);
            }
        }
    }

    void Check(PendingMessage pending)
    {
        _report.Messages++;
        var message = pending.Message;
        var call = new GrainCall { MessageType = message.MessageType, Message = message.Message, Caller = pending.Sender, UsesNumber = true };
        CheckOf(hosted.Replicated.HostedKind(message.Kind, call), message.Identity, "A message is pending")?.CheckCall(message.Identity, call);
    }

    async Task ReplayAsync(CancellationToken ct)
    {
        foreach (var waiting in _replays.GroupBy(replay => replay.Kind, replay => replay.Identity, StringComparer.Ordinal))
        {
            var replayed = (IReplayedGrain)_kinds[waiting.Key].Check!.Grain;
            await foreach (var grain in point.ReadGrainsAsync(waiting.Key, waiting, ct).ConfigureAwait(false))
            {
                ct.ThrowIfCancellationRequested();
                _report.Workflows++;
                var state = grain.State;
                if (await replayed.ReplayAsync(state.Identity, state.State, name => ItemsAsync(grain, name, ct)).ConfigureAwait(false) is { } found)
                    _report.Add(found.Pauses ? RehearsalOutcome.Pauses : RehearsalOutcome.Unchecked, state.Kind, state.Identity, found.Cause);
            }
        }

        _replays.Clear();
    }

    static async IAsyncEnumerable<ByteString> ItemsAsync(ArchivedGrain grain, string list, [EnumeratorCancellation] CancellationToken ct)
    {
        var description = CollectionKeys.InfoOf(list);
        ByteString? prefix = null;
        await foreach (var row in grain.ReadRowsAsync(ct).ConfigureAwait(false))
        {
            if (row.Key == description) prefix = CollectionInfo.Parser.ParseFrom(row.Value).Prefix;
            else if (prefix is not null && row.Key.Span.StartsWith(prefix.Span)) yield return row.Value;
        }
    }

    bool IsSelected(string kind, string identity) => StableHash.Of(identity) <= _lastHash && !options.SkippedKinds.Contains(kind);

    /// <summary>Returns null if the runtime itself reads the kind's data, or after reporting that this build cannot.</summary>
    KindCheck? CheckOf(string kind, string identity, string need)
    {
        if (!_kinds.TryGetValue(kind, out var known)) _kinds[kind] = known = Create(kind);
        if (known.Problem is { } problem) _report.Add(RehearsalOutcome.Fails, kind, identity, $"{need}, but {problem}");
        return known.Check;
    }

    (KindCheck? Check, string? Problem) Create(string kind)
    {
        if (hosted.Replicated.IsBuiltIn(kind)) return (null, null);
        if (!hosted.Replicated.Contains(kind)) return (null, "this build has no grain class for the kind");
        try
        {
            return (new KindCheck(hosted.Replicated, kind, _report), null);
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            return (null, $"the class cannot be activated: {Causes.Of(e)}");
        }
    }
}
