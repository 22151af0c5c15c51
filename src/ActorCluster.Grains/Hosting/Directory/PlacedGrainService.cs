using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using Failure = ActorCluster.Protocol.Failure;
using What = ActorCluster.Protocol.Grains.PlacedGrain.WhatOneofCase;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Serves what the node of a remote activation sends to its leader, and passes the opposite direction to <see cref="GuestService"/>. This class is
/// thread-safe.
/// </summary>
sealed class PlacedGrainService(ActorSystem system, NodeContext node, DirectoryIndex directory, GuestService guests)
{
    readonly RequestDispatcher _dispatcher = new(node.State, node.Deadlines);
    readonly Func<string, uint> _rootOf = identity => node.State.Map!.Find(identity).Root;

    public void Serve(LinkHandlers handlers) => handlers.Answer(
        LinkMessage.ContentOneofCase.PlacedGrain, async (from, message) => new LinkMessage { PlacedReply = await AnswerAsync(from, message) });

    /// <summary>Reads rows of the collections of a grain that this node has placed.</summary>
    public PlacedReply ReadRows(PlacedGrain request) =>
        directory.Placed.GetValueOrDefault(request.Id)?.Collections?.Read(request.ReadRows) ?? Superseded(request);

    /// <summary>Returns why the turn that a node has sealed for a transaction is rejected, or null.</summary>
    public Failure? CheckSealed(Participant participant, GrainCommand turn)
    {
        var grain = new GrainAddress(participant.Kind, participant.Identity, Epoch.From(turn.Epoch));
        if (directory.Placed.GetValueOrDefault(grain.Id)?.Host?.Address != participant.Host) return Superseded(grain.Id);
        turn.OnlyInTerm = true;
        turn.Records = null;
        return HostedTurn.Check(new CommitTurn { Entry = turn }, grain, _rootOf);
    }

    ValueTask<PlacedReply> AnswerAsync(LinkPeer from, LinkMessage message)
    {
        var request = message.PlacedGrain;
        var deadline = node.Deadlines.After(TimeSpan.FromMilliseconds(message.TimeLeftMs));
        if (request.WhatCase == What.Confirm && from.IsNode) return ConfirmAsync(request.Confirm, deadline);
        if (request.WhatCase is not (What.Commit or What.Look or What.ReadRows or What.Ended))
        {
            return from.IsNode
                ? guests.AnswerAsync(message, deadline)
                : new(Fail(Failures.NotExecuted(ErrorCode.InvalidArgument, $"only a leader can send {request.WhatCase}")));
        }

        // An application node may act only for the activations that it was given.
        if (!directory.Placed.TryGetValue(request.Id, out var placed) || (from.IsApplication && placed.Host?.Address != from.Application))
            return new(Superseded(request));
        return request.WhatCase switch
        {
            What.Commit => CommitAsync(placed, request.Commit, deadline),
            What.Look => LookAsync(placed, request.Look, deadline),
            // The rows may be on disk. The grain scheduler is avoided, because its threads may all wait for rows from other nodes.
            What.ReadRows => new(Task.Run(() => ReadRows(request), CancellationToken.None)),
            _ => new(End(request)),
        };
    }

    async ValueTask<PlacedReply> CommitAsync(PlacedActivation placed, CommitTurn commit, CancellationToken deadline)
    {
        var activation = placed.Activation;
        if (HostedTurn.Check(commit, activation.Address, _rootOf) is { } invalid)
        {
            node.FaultLog.Stopped(activation.Kind, activation.Identity, $"a turn on {placed.Host?.Name}", invalid);
            return Fail(invalid);
        }

        // The entry is valid only in the term whose leader assigned the activation's epoch.
        commit.Entry.OnlyInTerm = true;
        placed.Collections?.BeforeCommit(commit.Entry);
        var (applied, failure, index) = await placed.Log.CommitAsync(commit.Entry, commit.Session, commit.Hash, deadline);
        return new PlacedReply { Applied = applied, Version = index, Failure = failure };
    }

    static async ValueTask<PlacedReply> LookAsync(PlacedActivation placed, LookAtGrain look, CancellationToken deadline)
    {
        if (HostedTurn.Check(look, placed.Activation.Address) is { } invalid) return Fail(invalid);
        if (look.Calls.Count > 0)
        {
            var (batch, unread) = await placed.Log.ReadAsync(look.Calls, deadline);
            return new PlacedReply { Version = batch?.Grain.Version ?? 0, AreNew = { batch?.AreNew ?? [] }, Failure = unread };
        }

        var (read, failure) = await placed.Log.ReadVersionAsync(look.Session, look.Hash, deadline);

        // A plain actor has no version that would show a successor, so the confirmation must belong to the term that adopted it.
        var epoch = placed.Activation.Epoch;
        if (placed.IsPlain && !placed.Log.Replica.Leads(epoch.Generation, epoch.Term))
            failure ??= Failures.NotExecuted(ErrorCode.StaleEpoch, $"{placed.Activation.Address.Id} has a later leader");
        return new PlacedReply { Applied = read.Stored, Version = read.Version, Failure = failure };
    }

    /// <summary>All reads start before the first is awaited, so that they share one round trip.</summary>
    async ValueTask<PlacedReply> ConfirmAsync(ConfirmGuests request, CancellationToken deadline)
    {
        var reply = new PlacedReply();
        foreach (var confirmation in request.Ids.Select(id => ConfirmAsync(id, deadline)).ToArray())
        {
            var version = await confirmation.ConfigureAwait(false);
            reply.AreCurrent.Add(version is not null);
            reply.Versions.Add(version ?? 0);
        }

        return reply;
    }

    /// <summary>Returns the version of a grain if a majority confirms that an activation is still its only one, and otherwise null.</summary>
    async Task<ulong?> ConfirmAsync(string id, CancellationToken deadline)
    {
        if (directory.Placed.GetValueOrDefault(id)?.Activation is not { } activation || ReplicaOf(activation) is not { } replica) return null;
        activation.Used(node.NowMs);
        var (version, failure) =
            await EarlyConfirmation.StartAsync(replica, activation.Kind, activation.Identity, continuesInline: true, deadline).ConfigureAwait(false);

        // The confirmation may belong to a later term.
        return failure is null && ReplicaOf(activation) is not null ? version : null;
    }

    /// <summary>Returns the partition's replica if a call through this node would now reach an activation.</summary>
    PartitionReplica? ReplicaOf(Activation activation) =>
        _dispatcher.Admit(RequestTarget.OfKey(activation.Identity)) is { IsRejected: false } admission
        && directory.Find(activation.Kind, activation.Identity, admission.Term) == activation
            ? admission.Replica
            : null;

    PlacedReply End(PlacedGrain request)
    {
        var text = request.Ended.Text[..Math.Min(request.Ended.Text.Length, GrainLimits.FailureTextLength)];
        system.Root.Send(PID.FromAddress(system.Address, request.Id), new PlacedGrainActor.Over(text, request.Ended.Idle) { IsConfirmed = true });
        return new PlacedReply();
    }

    PlacedReply Superseded(PlacedGrain request) => Fail(Superseded(request.Id));

    Failure Superseded(string id) => Failures.NotExecuted(ErrorCode.StaleEpoch, $"{id} was superseded: node {node.Name} no longer commits its turns");

    static PlacedReply Fail(Failure failure) => new() { Failure = failure };
}
