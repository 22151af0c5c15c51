using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using Google.Protobuf;
using Op = ActorCluster.Protocol.Tables.TableRequest.RequestOneofCase;

namespace ActorCluster.TableStore;

/// <summary>Executes table requests on this node's replicas, one attempt each: writes on the leader, reads on any replica. Thread-safe.</summary>
sealed class TableService(KeyspaceState state, KeyspaceOptions options, DeadlineTokens deadlines)
{
    readonly RequestDispatcher _dispatcher = new(state, deadlines);
    readonly PartitionRecords _records = new(state, options, deadlines);

    /// <summary>Gets the source of the commit times that a caller has omitted. If it is null, each partition uses its own clock.</summary>
    internal CommitTimes? CommitTimes { get; init; }

    /// <summary>Registers the handler for table requests.</summary>
    public void Serve(LinkHandlers handlers) => _dispatcher.Register(
        handlers,
        LinkMessage.ContentOneofCase.TableRequest,
        (_, message) => ExecuteAsync(message.TableRequest, message.Nested, RequestDispatcher.TimeLeft(message)),
        reply => new LinkMessage { TableReply = reply },
        reply => reply.Failure,
        forClients: true,
        recordsAt: message => TargetOf(message.TableRequest));

    async ValueTask<TableReply> ExecuteAsync(TableRequest request, Protocol.Keyspace.NestedRequest? nested, TimeSpan timeLeft)
    {
        if (RequestChecks.Check(request) is { } invalid) return Fail(invalid);
        var isRead = request.RequestCase is Op.Read or Op.Range or Op.ReadCatalog or Op.Stream or Op.Look or Op.ReadTogether or Op.AskTransaction;
        var admission = _dispatcher.Admit(TargetOf(request), anyReplica: isRead);
        if (admission.IsRejected) return Fail(admission.Failure);
        var replica = admission.Replica;
        _records.Attach(replica, request.Session, nested);
        if (!request.HasPartition) replica.Asked(request.Route);
        // otherwise the request spans many hashes
        else if (request.HasLastHash && request.LastHash == request.FirstHash) replica.Asked(request.LastHash);
        var deadline = _dispatcher.Deadline(options.RequestTimeout, timeLeft);
        return request.RequestCase switch
        {
            Op.Range or Op.Stream => await ReadRangeAsync(replica, request, deadline),
            Op.Read or Op.ReadCatalog or Op.Look or Op.ReadTogether or Op.AskTransaction => await ReadAsync(replica, request, deadline),
            Op.Resolve when request.Resolve.LookFirst && await IsResolvedAsync(replica, request, deadline) => new TableReply(),
            _ => await WriteAsync(replica, request, deadline),
        };
    }

    static RequestTarget TargetOf(TableRequest request)
    {
        var target = request.HasPartition ? RequestTarget.OfId(request.Partition) : RequestTarget.OfKey(request.Route);
        return request.Resolve is { } resolve ? target with { OtherKeys = resolve.Routes.Select(route => TableKeys.RouteOf(route)) } : target;
    }

    /// <summary>Deletions and the final transaction steps free space or use none, so a full node accepts them.</summary>
    static bool NeedsMemory(TableRequest request) => request.RequestCase switch
    {
        Op.Write => !request.Write.Writes.All(static write => write.Delete),
        Op.Prepare => !request.Prepare.Writes.All(static one => one.Write is { Delete: true } or { Check: true }),
        Op.ChangeCatalog => request.ChangeCatalog.Entry is { Status: not TableStatus.Deleting },
        _ => request.RequestCase is not (Op.Drop or Op.Decide or Op.Resolve or Op.Finish),
    };

    async ValueTask<TableReply> WriteAsync(PartitionReplica replica, TableRequest request, CancellationToken deadline)
    {
        if (NeedsMemory(request) && replica.Full() is { } full) return Fail(full);
        var command = new TableCommand { Table = request.Table };
        switch (request.RequestCase)
        {
            case Op.Write: command.Write = request.Write; break;
            case Op.Define: command.Define = request.Define; break;
            case Op.Drop: command.Drop = request.Drop; break;
            case Op.ChangeCatalog: command.ChangeCatalog = request.ChangeCatalog; break;
            case Op.Prepare: command.Prepare = request.Prepare; break;
            case Op.Decide: command.Decide = request.Decide; break;
            case Op.Resolve: command.Resolve = request.Resolve; break;
            case Op.Finish: command.Finish = request.Finish; break;
            case Op.AdvanceClock: command.AdvanceClock = request.AdvanceClock; break;
        }

        if (replica.Part<TablePart>().CheckDefined(command) is { } unknown) return Fail(unknown);
        // A partition that was never split accepts every route. Apply rejects routes that a split has moved, after it has replied to retries.
        foreach (var route in replica.Part<TablePart>().RoutesOf(command))
            if (state.Map!.Find(route) is var own && own.Root != replica.Partition.Root) return Fail(state.WrongPartition(own));
        var payload = command.ToByteString();
        if (RequestChecks.CheckEntry(payload) is { } unfit) return Fail(unfit);
        var hash = request.Session is null ? 0 : StableHash.Of(payload.Span);
        // This follows the hash, because a retry must match its first attempt even if the times differ.
        if (command is { Define: not null } or { Prepare.Transaction: not null } or { Decide: not null } or { Resolve: not null })
        {
            if (CommitTimes is not null && await CommitTimes.CompleteAsync(command, deadline) is { } undated) return Fail(undated);
            command.KeepsCommitTimes = true;
            payload = command.ToByteString();
        }

        if (state.Reservations.HasAny && !await WaitForReservationsAsync(replica, command, deadline))
            return Fail(Failures.NotExecuted(ErrorCode.DeadlineExceeded, "a grain transaction was using the item until the deadline"));
        var (reply, failure, _) = await replica.ProposeSharedAsync(
            Commands.Of(TablePart.PartName, payload, request.Session, hash, replica.NowMs, PlaceOf(request)),
            deadline);
        return (reply?.Failure ?? failure) is { } why ? Fail(why) : TableReply.Parser.ParseFrom(reply!.PartReply.Span);
    }

    async ValueTask<bool> WaitForReservationsAsync(PartitionReplica replica, TableCommand command, CancellationToken deadline)
    {
        var free = Task.WhenAll(replica.Part<TablePart>().ItemsOf(command).Select(i => state.Reservations.WaitToWriteAsync(new(i.Table, i.Key))));
        await free.WaitAsync(deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return free.IsCompleted;
    }

    /// <summary>The items are counted while the reply is built. Afterward, the link or the endpoint that sends them counts them.</summary>
    async ValueTask<TableReply> ReadAsync(PartitionReplica replica, TableRequest request, CancellationToken deadline)
    {
        using var memory = new MemoryReservation(options.Memory.Responses);
        var (reply, failure) = await ReadAsync(replica, request, machine => Read(machine, request, memory), deadline);
        return failure is null ? reply! : Fail(failure);
    }

    TableReply Read(PartitionStateMachine machine, TableRequest request, MemoryReservation memory)
    {
        var part = machine.Part<TablePart>();
        var reply = part.Read(request, bytes => memory.TryAdd(bytes));
        if (reply.Transaction is { } asked) asked.ClockMs = part.ClockMs(machine.TimeMs);
        if (reply.Catalog is { } catalog) catalog.AllowsOrderedForm = true;
        return reply;
    }

    /// <summary>Returns whether none of the transactions holds an item. If the read fails, the result is false and the entry decides.</summary>
    static async ValueTask<bool> IsResolvedAsync(PartitionReplica replica, TableRequest request, CancellationToken deadline)
    {
        var (hasItems, failure) = await replica.ReadAsync(machine => machine.Part<TablePart>().HasItemsOf(request.Resolve), deadline);
        return failure is null && !hasItems;
    }

    /// <summary>Reads a range. That examines up to 1 MiB, so it does not run on the thread that applies entries.</summary>
    static async ValueTask<TableReply> ReadRangeAsync(PartitionReplica replica, TableRequest request, CancellationToken deadline)
    {
        var (looked, failure) = await ReadAsync(replica, request, machine => machine.Part<TablePart>().Look(request.Table), deadline);
        if ((failure ?? looked.Failure) is { } why) return Fail(why);
        using var reader = looked.Reader!;
        return request.RequestCase == Op.Stream
            ? new TableReply { Stream = reader.Read(request.Stream) }
            : new TableReply { Range = reader.Read(request.Range, request.HasLastHash ? new HashRange(request.FirstHash, request.LastHash) : null) };
    }

    /// <summary>Returns the hash that a request targets, or the last hash of its range.</summary>
    static ulong? PlaceOf(TableRequest request) => request.HasLastHash
        ? request.LastHash
        : request.HasPartition ? null : StableHash.Of(request.Route);

    static ValueTask<(T? Value, Failure? Failure)> ReadAsync<T>(
        PartitionReplica replica, TableRequest request, Func<PartitionStateMachine, T> read, CancellationToken deadline) =>
        PlaceOf(request) is { } place ? replica.ReadAsync(place, read, deadline) : replica.ReadAsync(read, deadline);

    static TableReply Fail(Failure failure) => new() { Failure = failure };
}
