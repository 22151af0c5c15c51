using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>
/// Inspects and repairs single grains without activating them. Nodes and clients both offer it as <c>Repair</c>. A change requires an operator, is
/// audited, takes effect once, and ends the grain's activation. All methods are thread-safe, and throw a <see cref="RequestFailedException"/> when a
/// request fails.
/// </summary>
public sealed class GrainRepairClient
{
    /// <summary>The leader may have to call other nodes before it replies.</summary>
    static readonly TimeSpan MinAttemptTimeout = TimeSpan.FromSeconds(3);

    readonly PartitionCaller _caller;
    readonly Func<Failure, Exception> _exceptionOf;

    internal GrainRepairClient(PartitionCaller caller, Func<Failure, Exception> exceptionOf) => (_caller, _exceptionOf) = (caller, exceptionOf);

    TimeSpan AttemptTimeout => _caller.AttemptTimeout > MinAttemptTimeout ? _caller.AttemptTimeout : MinAttemptTimeout;

    PartitionSweep Partitions => new(_caller, AttemptTimeout, _exceptionOf);

    /// <summary>
    /// Returns a grain's state, version, collections and reminders. An operator also gets its pending sends, dead letters and last exception. The
    /// version is 0 if nothing is stored.
    /// </summary>
    public async Task<GrainDetails> InspectAsync(string kind, string identity, CancellationToken ct = default) =>
        (await CallAsync(new() { Kind = kind, Identity = identity, Inspect = new() }, ct).ConfigureAwait(false)).Details;

    /// <summary>Returns one page of a grain's durable collection. A collection that does not exist is empty.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="name">The collection's name.</param>
    /// <param name="after">The <see cref="CollectionPage.Next"/> of the previous page, or null for the first page.</param>
    /// <param name="limit">The maximum number of items, from 1 to 1,000. A page also ends after 512 KiB.</param>
    /// <param name="ct">Cancels the request.</param>
    public async Task<CollectionPage> ReadCollectionAsync(
        string kind, string identity, string name, string? after = null, int limit = RepairRules.DefaultPageItems, CancellationToken ct = default)
    {
        var read = new ReadCollection { Name = name, After = after ?? "", Limit = limit };
        return (await CallAsync(new() { Kind = kind, Identity = identity, ReadCollection = read }, ct).ConfigureAwait(false)).Page;
    }

    /// <summary>Validates JSON against the kind's state type and stores it as a grain's state. Collections and reminders stay.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="json">The whole state, in the form of <see cref="GrainDetails.StateJson"/>.</param>
    /// <param name="ifVersion">
    /// The version that the grain must have, 0 to create it, or null for any version. Another version fails as <c>PreconditionFailed</c>.
    /// </param>
    /// <param name="allowUnknown">Whether to store properties that the type lacks, and to discard stored data that JSON does not show.</param>
    /// <param name="ct">Cancels the request.</param>
    public Task<RepairResult> ReplaceStateAsync(
        string kind, string identity, string json, ulong? ifVersion, bool allowUnknown = false, CancellationToken ct = default)
    {
        var replace = new ReplaceState { Json = ByteString.CopyFromUtf8(json), AllowUnknown = allowUnknown };
        return replace.Json.ToStringUtf8() == json
            ? ChangeAsync(new() { Kind = kind, Identity = identity, Replace = replace }, ifVersion, ct)
            : Task.FromException<RepairResult>(_exceptionOf(Failures.NotExecuted(ErrorCode.InvalidArgument, "json has an unpaired surrogate")));
    }

    /// <summary>Deletes a grain's state, collections and reminders. The messages that it has sent are still delivered.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="ifVersion">The version that the grain must have, or null for any version.</param>
    /// <param name="ct">Cancels the request.</param>
    public Task<RepairResult> DeleteStateAsync(string kind, string identity, ulong? ifVersion, CancellationToken ct = default) =>
        ChangeAsync(new() { Kind = kind, Identity = identity, Delete = true }, ifVersion, ct);

    /// <summary>Removes a reminder. It fails as <c>NotFound</c> if the grain has no reminder with this name.</summary>
    public Task<RepairResult> CancelReminderAsync(string kind, string identity, string name, CancellationToken ct = default) =>
        ChangeAsync(new() { Kind = kind, Identity = identity, CancelReminder = name }, null, ct);

    /// <summary>
    /// Makes a one-time reminder due now, or delivers a repeating reminder once more without changing its schedule. It does not wait for the handler.
    /// </summary>
    public Task<RepairResult> FireReminderAsync(string kind, string identity, string name, CancellationToken ct = default) =>
        ChangeAsync(new() { Kind = kind, Identity = identity, FireReminder = name }, null, ct);

    /// <summary>Ends a grain's activation, even if a handler is running. The next call activates the grain again.</summary>
    public Task<RepairResult> DeactivateAsync(string kind, string identity, CancellationToken ct = default) =>
        ChangeAsync(new() { Kind = kind, Identity = identity, Deactivate = true }, null, ct);

    /// <summary>
    /// Erases an identity from some kinds, workflow types and keyed topics, and has the nodes rewrite their files. It is not atomic, and it is safe
    /// to retry, so call it again after a failure.
    /// </summary>
    /// <returns>What was erased, and which copies remain.</returns>
    public Task<ErasureReceipt> EraseAsync(ErasureRequest request, CancellationToken ct = default) => EraseForAsync(request, new(), ct);

    /// <summary>Erases an identity on behalf of the caller that <paramref name="origin"/> names.</summary>
    internal Task<ErasureReceipt> EraseForAsync(ErasureRequest request, RepairRequest origin, CancellationToken ct) =>
        new Eraser(_caller, Partitions, _exceptionOf, request.Clone(), origin).RunAsync(ct);

    /// <summary>Has all partitions store a kind in an earlier state version from now on or, with null, in that of the application.</summary>
    internal async Task KeepVersionAsync(string kind, uint? version, CancellationToken ct)
    {
        var request = new RepairRequest { Kind = kind, KeepVersion = version is { } kept ? new() { Version = kept } : new() };
        while ((await Partitions.SendAsync(request, ct).ConfigureAwait(false)).Exists(each => each.Reply.IsUnfinished))
            await Task.Delay(PartitionSweep.Pause, _caller.Time, ct).ConfigureAwait(false);
    }

    /// <summary>Stores the state of a grain in the version in which its kind is kept, or else in that of the application.</summary>
    internal Task<RepairResult> MigrateAsync(string kind, string identity, CancellationToken ct) =>
        ChangeAsync(new() { Kind = kind, Identity = identity, Migrate = true }, null, ct);

    /// <summary>Executes a request until a deadline, and returns a failure in the reply.</summary>
    /// <param name="request">The request.</param>
    /// <param name="idempotencyKey">The caller's key for a change, which may be bound to the caller, or an empty string.</param>
    /// <param name="deadline">The deadline.</param>
    internal async Task<RepairReply> SendAsync(RepairRequest request, string idempotencyKey, CancellationToken deadline)
    {
        if ((RepairRules.Check(request) ?? CallLimits.CheckIdempotencyKey(BoundKey.KeyOf(idempotencyKey))) is { } invalid)
            return new RepairReply { Failure = invalid };
        var effect = RepairRules.IsRead(request) || request.HasDeactivate ? Effect.Harmless
            : idempotencyKey.Length > 0 ? Effect.Numbered
            : Effect.Once;
        var call = new PartitionRequest(request.Identity, effect, Build) { AttemptTimeout = AttemptTimeout, OnlyReads = effect == Effect.Harmless };
        var (response, failure) = await _caller.CallAsync(call, deadline).ConfigureAwait(false);
        if (failure is not null) return new RepairReply { Failure = failure };
        if (response!.RepairReply.Details is { Restricted: false } details) await AddIncomingLettersAsync(details, deadline).ConfigureAwait(false);
        return response.RepairReply;

        LinkMessage Build(SessionRef? session) => new()
        {
            RepairRequest = new(request)
            {
                Session = effect == Effect.Numbered ? PartitionRequest.SessionOf(idempotencyKey, request.Kind, request.Identity) : session,
            },
        };
    }

    async Task<RepairResult> ChangeAsync(RepairRequest request, ulong? ifVersion, CancellationToken ct)
    {
        if (ifVersion is { } version) request.IfVersion = version;
        return (await CallAsync(request, ct).ConfigureAwait(false)).Result;
    }

    async Task<RepairReply> CallAsync(RepairRequest request, CancellationToken ct)
    {
        using var deadline = _caller.InTime(ct);
        var reply = await SendAsync(request, "", deadline.Token).ConfigureAwait(false);
        return reply.Failure is { } failure ? throw _exceptionOf(failure) : reply;
    }

    /// <summary>A dead letter is stored with its sender, so the letters to a grain can be in any partition.</summary>
    async Task AddIncomingLettersAsync(GrainDetails details, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(AttemptTimeout, _caller.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            var page = await new DeadLetterClient(_caller, _exceptionOf)
                .ListForAsync(details.Kind, details.Identity, null, RepairRules.ListedDeliveries, either.Token).ConfigureAwait(false);
            details.DeadLetters.Add([.. page.Letters.ExceptBy(details.DeadLetters.Select(letter => letter.Id), letter => letter.Id)]);
            details.Truncated |= page.Next.Length > 0;
        }
        catch (Exception e) when (e is RequestFailedException or OperationCanceledException)
        {
            details.Truncated = true; // Another partition's outage must not hide this grain.
        }
    }
}
