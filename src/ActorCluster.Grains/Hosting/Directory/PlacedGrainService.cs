using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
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
        return new PlacedReply { Applied = read.Stored, Version = read.Version, Failure = failure };
    }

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
