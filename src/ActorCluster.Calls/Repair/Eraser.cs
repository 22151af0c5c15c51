using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>Runs one erasure (docs/internals/erasure.md). It stores no progress, because every step is safe to retry.</summary>
/// <param name="caller">Calls the topics.</param>
/// <param name="partitions">Sends the steps.</param>
/// <param name="exceptionOf">Converts a failure.</param>
/// <param name="request">What to erase.</param>
/// <param name="origin">A request that has only the caller, for the audit log.</param>
sealed class Eraser(
    PartitionCaller caller, PartitionSweep partitions, Func<Failure, Exception> exceptionOf, ErasureRequest request, RepairRequest origin)
{
    const string WorkflowPrefix = "workflow-";

    /// <summary>How long the erasure continues while it still finds data.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>How long it waits for the messages that the grains have sent, which may be events of the same key.</summary>
    static readonly TimeSpan SentPatience = TimeSpan.FromSeconds(2);

    /// <summary>How long it waits for the files and the backup.</summary>
    static readonly TimeSpan FilesPatience = TimeSpan.FromSeconds(30);

    readonly ErasureReceipt _receipt = new();
    readonly EraseStep _step = new()
    {
        Id = caller.DrawNumber().ToString("x16", CultureInfo.InvariantCulture),
        Kinds = { request.Kinds.Concat(request.Workflows.Select(type => WorkflowPrefix + type)).Distinct() },
        Topics = { request.Topics.Distinct() },
        Now = request.Now,
    };

    public async Task<ErasureReceipt> RunAsync(CancellationToken ct)
    {
        if (ErasureRules.Check(request.Identity, _step) is { } invalid) throw exceptionOf(invalid);
        var shards = await FindShardsAsync(ct).ConfigureAwait(false);
        await CheckSpellingAsync(ct).ConfigureAwait(false);
        if (request.DryRun)
        {
            await EraseEventsAsync(shards, ct).ConfigureAwait(false);
            var survey = await SendToAllAsync(EraseAction.Survey, ct).ConfigureAwait(false);
            foreach (var found in survey) Count(found);
            _receipt.Kinds.Add(survey.SelectMany(found => found.Kinds));
            (_receipt.Replies, _receipt.SentMessages) = ((uint)survey.Sum(each => each.Replies), (uint)survey.Sum(each => each.SentMessages));
            return _receipt;
        }

        await SendToOwnerAsync(EraseAction.Begin, ct).ConfigureAwait(false);
        await RemoveAsync(shards, ct).ConfigureAwait(false);
        var seals = await partitions.SendAsync(RequestOf(EraseAction.Seal), ct).ConfigureAwait(false);
        (_receipt.Id, _receipt.ErasedMs) = (_step.Id, seals.Max(seal => seal.Reply.Findings.TimeMs));
        _receipt.Replies = (uint)seals.Sum(seal => seal.Reply.Findings.Replies);
        _step.Sealed.Add(seals.Select(seal =>
            new SealedRange { FirstHash = seal.Scope.FirstHash, LastHash = seal.Scope.LastHash, Version = seal.Reply.Findings.Version }));
        var status = await CheckAsync(ct).ConfigureAwait(false);
        _receipt.CleanNodes.Add(status.CleanNodes);
        var hasWorkflows = _step.Kinds.Any(kind => kind.StartsWith(WorkflowPrefix, StringComparison.Ordinal));
        _receipt.Remaining.Add(RemainingCopies.Of(_receipt, status, hasWorkflows));
        return _receipt;
    }

    /// <summary>
    /// Repeats its pass until two in a row have found nothing. A pass follows the direction in which data flows, from topics through outboxes to the
    /// grains, so a message cannot slip behind it. The second one covers what the grains themselves have sent to a topic.
    /// </summary>
    async Task RemoveAsync(List<string> shards, CancellationToken ct)
    {
        var began = caller.Time.GetTimestamp();
        for (var quiet = 0; quiet < 2;)
        {
            var hadData = await EraseEventsAsync(shards, ct).ConfigureAwait(false);
            var all = await SendToAllAsync(EraseAction.Withdraw, ct).ConfigureAwait(false);
            foreach (var found in all) Count(found);
            foreach (var subscription in all.SelectMany(found => found.Subscriptions))
            {
                var unsubscribe = new TopicUnsubscribe { Grain = new GrainRef { Kind = subscription.Kind, Identity = request.Identity } };
                await CallAsync(GrainTopics.Kind, subscription.Topic, unsubscribe, ct).ConfigureAwait(false);
            }

            // A message that is still in flight would run on an empty state.
            var waits = all.Exists(found => found.Messages + found.VoidMessages > 0);
            if (!waits)
            {
                var deleted = await SendToOwnerAsync(EraseAction.Delete, ct).ConfigureAwait(false);
                _receipt.Kinds.Add([.. deleted.Kinds.Except(_receipt.Kinds)]);
                _receipt.SentMessages = deleted.SentMessages;
                hadData |= deleted.Kinds.Count > 0 || all.Exists(found => found.DeadLetters + found.Subscriptions.Count > 0);
            }

            var elapsed = caller.Time.GetElapsedTime(began);
            waits |= _receipt.SentMessages > 0 && elapsed < SentPatience;
            quiet = hadData || waits ? 0 : quiet + 1;
            if (quiet == 0 && elapsed > Patience)
            {
                throw exceptionOf(Failures.Unknown(
                    ErrorCode.Conflict, "the erasure is incomplete, because messages or writes keep arriving; stop their source, and retry"));
            }

            if (waits || (hadData && elapsed > SentPatience)) await Task.Delay(PartitionSweep.Pause, caller.Time, ct).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The keys of a topic have no type, so only its events show that they were published with a <see cref="Guid"/> or an integer. Unlike two
    /// spellings of a <see cref="Guid"/>, 017 and 17 can be two customers, so an identity that has or had data of its own is accepted.
    /// </summary>
    async Task CheckSpellingAsync(CancellationToken ct)
    {
        if (_step.Topics.Count == 0 || GrainKeys.IntendedKey(request.Identity) is not { } intended) return;
        if (!await HasEventsAsync(intended, ct).ConfigureAwait(false)) return;
        if (GrainKeys.IntendedGuid(request.Identity) is not null)
            throw Rejection($"the topics have events under another spelling of this Guid; erase '{Printable.Of(intended)}' first");
        var found = await SendToOwnerAsync(EraseAction.Survey, ct).ConfigureAwait(false);
        if (found.Kinds.Count > 0 || _step.Topics.Select(TopicShards.HandlerOf).All(found.ErasedBefore.Contains)) return;
        if (await HasEventsAsync(request.Identity, ct).ConfigureAwait(false)) return;
        throw Rejection(
            $"the topics have no events with this key, but have some with '{Printable.Of(intended)}'; "
                + "erase that identity if the key is an integer, or omit the topics");

        Exception Rejection(string message) => exceptionOf(Failures.NotExecuted(ErrorCode.InvalidArgument, message));
    }

    async Task<bool> HasEventsAsync(string key, CancellationToken ct)
    {
        var search = new Eraser(caller, partitions, exceptionOf, new() { Identity = key, Topics = { _step.Topics }, DryRun = true }, origin);
        return await search.EraseEventsAsync(await search.FindShardsAsync(ct).ConfigureAwait(false), ct).ConfigureAwait(false);
    }

    async Task<EraseFindings> CheckAsync(CancellationToken ct)
    {
        for (var began = caller.Time.GetTimestamp(); ; await Task.Delay(4 * PartitionSweep.Pause, caller.Time, ct).ConfigureAwait(false))
        {
            var status = await SendToOwnerAsync(EraseAction.Check, ct).ConfigureAwait(false);
            var isDone = status.PendingNodes.Count == 0 && !RemainingCopies.AwaitsBackup(_receipt, status);
            if (isDone || !request.Now || caller.Time.GetElapsedTime(began) >= FilesPatience) return status;
        }
    }

    async Task<List<string>> FindShardsAsync(CancellationToken ct)
    {
        if (_step.Topics.Count == 0) return [];
        var list = await CallAsync(TopicShards.CatalogKind, TopicShards.CatalogIdentity, new TopicList(), ct).ConfigureAwait(false);
        var shards = TopicCatalog.Parser.ParseFrom(list).Shards;
        return _step.Topics.FirstOrDefault(topic => !shards.ContainsKey(topic)) is { } unknown
            ? throw exceptionOf(Failures.NotExecuted(ErrorCode.InvalidArgument, TopicShards.NoSuchTopic(Printable.Of(unknown))))
            : [.. _step.Topics.Select(topic => TopicShards.IdentityOf(topic, TopicShards.NumberOf(request.Identity, (int)shards[topic])))];
    }

    /// <returns>Whether there were any.</returns>
    async Task<bool> EraseEventsAsync(List<string> shards, CancellationToken ct)
    {
        var before = _receipt.Events;
        foreach (var shard in shards)
        {
            var erased = new TopicErased();
            do
            {
                var erase = new TopicErase { Key = request.Identity, From = erased.Next, DryRun = request.DryRun };
                erased = TopicErased.Parser.ParseFrom(await CallAsync(TopicShards.Kind, shard, erase, ct).ConfigureAwait(false));
                _receipt.Events += erased.Events;
            }
            while (erased.Next > 0);
        }

        return _receipt.Events > before;
    }

    void Count(EraseFindings found)
    {
        _receipt.Messages += found.Messages;
        _receipt.DeadLetters += found.DeadLetters;
        _receipt.Subscriptions += (uint)found.Subscriptions.Count;
    }

    RepairRequest RequestOf(EraseAction action) => new(origin) { Identity = request.Identity, Erase = new EraseStep(_step) { Action = action } };

    async Task<List<EraseFindings>> SendToAllAsync(EraseAction action, CancellationToken ct) =>
        (await partitions.SendAsync(RequestOf(action), ct).ConfigureAwait(false)).ConvertAll(each => each.Reply.Findings);

    async Task<EraseFindings> SendToOwnerAsync(EraseAction action, CancellationToken ct)
    {
        var hash = StableHash.Of(request.Identity);
        return (await partitions.SendAsync(RequestOf(action), hash, hash, ct).ConfigureAwait(false))[0].Reply.Findings;
    }

    async Task<ByteString> CallAsync(string kind, string identity, IMessage message, CancellationToken ct)
    {
        var call = PartitionRequest.Of(kind, identity, message.Descriptor.FullName, message.ToByteString());
        var (response, failure) = await caller.CallInTimeAsync(call, ct).ConfigureAwait(false);
        return failure is null ? response!.GrainReply.Message : throw exceptionOf(failure);
    }
}
