using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Tests the scheduler's decisions without an actor. The test takes the part of the dispatcher.</summary>
public sealed class TurnSchedulerTests
{
    static readonly Epoch Epoch = new(1, 2, 3);

    readonly GrainTurns _turns = new(new AnyGrain(), "any", "x", Epoch, StoredGrain.New);
    readonly TurnScheduler _scheduler;

    public TurnSchedulerTests() => _scheduler = new(_turns.Grain, capacity: 2);

    [Fact]
    public void Calls_run_one_at_a_time_and_the_queue_is_bounded()
    {
        var second = Call();
        Assert.Equal([Admission.Start, Admission.Wait, Admission.Wait, Admission.Full], [Admit(Call()), Admit(second), Admit(Call()), Admit(Call())]);
        EndTurn();
        Assert.Equal(Admission.Full, Admit(Call()));
        Assert.Same(second, _scheduler.Next);
    }

    [Fact]
    public void A_callback_joins_its_turn_until_the_handler_has_returned()
    {
        var outer = Call();
        Admit(outer);
        Assert.Equal(Admission.Nest, Admit(Call(session: 7, within: outer)));
        outer.Turn.Stop();
        Assert.Equal(Admission.Wait, Admit(Call(session: 8, within: outer)));
        Assert.Equal(Admission.TurnEnded, Admit(Call(within: outer, epoch: new Epoch(1, 1, 9))));
    }

    [Fact]
    public void A_retry_of_a_callback_is_rejected_however_many_turns_followed()
    {
        var outers = Enumerable.Range(0, 200).Select(_ => Call()).ToList();
        foreach (var outer in outers)
        {
            Admit(outer);
            var callback = Call(outer.Turn.Number, within: outer);
            Assert.Equal(Admission.Nest, Admit(callback));
            _scheduler.Remove(callback);
            callback.Reply(CallResponse.Of(TurnResult.Nothing));
            Assert.Same(callback, _scheduler.Find(callback.Key));
            EndTurn();
        }

        Assert.All(outers, outer => Assert.Equal(Admission.TurnEnded, Admit(Call(outer.Turn.Number, within: outer))));
        Assert.Equal(Admission.Start, Admit(Call(session: 1000, within: outers[^1])));
    }

    [Fact]
    public void Reads_wait_for_a_turn_that_blocks_them_and_then_go_first()
    {
        var write = Call();
        var read = Call(mode: CallMode.Read);
        Admit(Call());
        _scheduler.Writer!.BlocksReads = true;
        Assert.Equal([Admission.Wait, Admission.Wait], [Admit(write), Admit(read)]);
        EndTurn();
        Assert.Equal([read, write], _scheduler.Queue);
    }

    [Fact]
    public void A_removed_call_frees_its_slot_and_its_key()
    {
        var canceled = Call(session: 7);
        foreach (var call in new[] { Call(), canceled, Call() }) Admit(call);
        Assert.Same(canceled, _scheduler.Find(Call(session: 7).Key));
        _scheduler.Remove(canceled);
        Assert.Null(_scheduler.Find(canceled.Key));
        Assert.Equal(Admission.Wait, Admit(Call()));
    }

    [Fact]
    public void Reads_run_concurrently_with_a_turn_and_are_bounded()
    {
        Admit(Call());
        var admissions = Enumerable.Range(0, 3).Select(_ => Admit(Call(mode: CallMode.Read))).ToList();
        Assert.Equal([Admission.Start, Admission.Start, Admission.Full], admissions);
    }

    static Invocation Call(ulong session = 0, CallMode mode = CallMode.Turn, Invocation? within = null, Epoch? epoch = null)
    {
        var envelope = new GrainCall { Session = session == 0 ? null : new SessionRef { SessionId = session, Sequence = 1 } };
        if (within is not null) envelope.Chain.Add(new TurnRef(within.Turn.Reference) { Epoch = (epoch ?? Epoch).ToMessage() });
        var request = new GrainRequest(new Empty(), "any", envelope.Session, session)
        {
            Call = envelope,
            Handler = GrainHandler.Of<Empty>() with { IsReadOnly = mode == CallMode.Read },
            Mode = mode,
        };
        return new Invocation(request, default, 0);
    }

    Admission Admit(Invocation call)
    {
        _scheduler.Remember(call);
        var admission = _scheduler.Decide(call);
        if (admission == Admission.Wait) _scheduler.Enqueue(call);
        if (admission is not (Admission.Start or Admission.Nest)) return admission;
        call.Turn = _turns.NewTurn(call.Request, tokens: null);
        call.TryMove(CallPhase.Queued, CallPhase.Running);
        if (admission == Admission.Start) _scheduler.Begin(new Batch(BatchKind.Single, [call], _turns));
        else Nest(call, _scheduler.Stack!);
        return admission;
    }

    void Nest(Invocation call, CallStack stack)
    {
        stack.Add(call, _scheduler.ParentOf(call));
        Assert.Same(call, stack.TakeNext());
        stack.Start(call);
    }

    void EndTurn() => _scheduler.End(_scheduler.Writer!);

    sealed class AnyGrain : ReplicatedGrain<Empty>;
}
