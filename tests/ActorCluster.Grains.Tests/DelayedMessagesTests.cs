using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using static ActorCluster.Grains.Tests.OutboxRig;

namespace ActorCluster.Grains.Tests;

/// <summary>Messages whose receiver is not deployed yet, or fails, are never dropped and do not hold back others.</summary>
public class DelayedMessagesTests
{
    const long Minute = 60_000;

    static readonly Failure Throws = Failures.NotExecuted(ErrorCode.GrainFailed, "the mail server is down");
    static readonly Failure NotDeployed = DeploymentFailures.Of(ErrorCode.InvalidArgument, "no such method");

    static int[] NumbersOf(IEnumerable<OutgoingMessage> messages) => [.. messages.Select(m => int.Parse(m.Message.ToStringUtf8(), null))];

    [Theory]
    [InlineData(ErrorCode.UnknownKind, ErrorCode.None, false)]
    [InlineData(ErrorCode.InvalidArgument, ErrorCode.None, true)]
    [InlineData(ErrorCode.ActivationFailed, ErrorCode.None, true)]
    [InlineData(ErrorCode.GrainFailed, ErrorCode.UnknownKind, false)]
    public void Messages_wait_for_a_deployment_without_a_time_limit(ErrorCode code, ErrorCode cause, bool isFlagged)
    {
        var rig = new OutboxRig(new DeliveryLimits()) { Handler = _ => new Failure { Code = code, Cause = cause, AwaitsDeployment = isFlagged } };
        rig.Send("a", To("new", "x", 1), To("new", "x", 2));
        rig.Run(60 * Minute);
        rig.Lead();
        rig.Run(Minute);

        var delayed = Assert.Single(rig.Report.Summary.Delayed);
        Assert.Equal(
            (DelayReason.AwaitsDeployment, "new", "number", 2ul, 1ul),
            (delayed.Reason, delayed.Kind, delayed.MessageType, delayed.Messages, delayed.SinceMs));
        rig.Handler = _ => null;
        rig.Run(Minute);
        Assert.Equal([1, 2], NumbersOf(rig.Taken));
        Assert.Empty(rig.Letters);
        Assert.Empty(rig.Report.Summary.Delayed);
    }

    [Fact]
    public void A_limit_on_the_wait_for_a_deployment_applies_once_to_all_calls_of_the_method()
    {
        var rig = new OutboxRig(new DeliveryLimits { DeploymentPatienceMs = 10 * Minute }) { Handler = _ => NotDeployed };
        rig.Send("a", Enumerable.Range(1, 50).Select(n => To("typo", "x", n)));
        rig.Run(9 * Minute);
        Assert.Empty(rig.Letters);
        rig.Run(2 * Minute);
        Assert.Equal(Enumerable.Range(1, 50), rig.Letters.Select(letter => int.Parse(letter.Message.ToStringUtf8(), null)));
    }

    [Theory]
    [InlineData(OutcomeKind.NotExecuted)]
    [InlineData(OutcomeKind.Unknown)]
    public void Leader_changes_do_not_restart_the_retry_time_limit(OutcomeKind outcome)
    {
        var rig = new OutboxRig(new DeliveryLimits()) { Handler = _ => new Failure(Throws) { Outcome = outcome } };
        rig.Send("a", To("mail", "x"));
        for (var leader = 0; leader < 7; leader++)
        {
            Assert.Empty(rig.Letters);
            rig.Lead();
            rig.Run(10_000 - 1);
        }

        var letter = Assert.Single(rig.Letters);
        Assert.Equal((1ul, Throws.Message), (letter.FirstFailedMs, letter.Failure.Message));
        Assert.InRange(letter.Attempts, 40u, 100u);
    }

    [Fact]
    public void The_wait_for_a_deployment_does_not_count_against_the_handler()
    {
        var rig = new OutboxRig(new DeliveryLimits()) { Handler = _ => Throws };
        rig.Send("a", To("mail", "x"));
        foreach (var failure in new[] { Throws, NotDeployed, Throws })
        {
            rig.Handler = _ => failure;
            rig.Run(Minute - 10_000);
        }

        Assert.Empty(rig.Letters);
    }

    [Fact]
    public void While_the_queue_is_full_messages_stay_and_are_still_retried()
    {
        var limits = new DeliveryLimits { MaxDeadLetterBytes = 700 };
        var rig = new OutboxRig(limits) { Handler = _ => Throws };
        rig.Send("a", Enumerable.Range(0, 20).Select(n => To("mail", $"{n % 10}", n)));
        rig.Run(10 * Minute);
        var letters = rig.Letters.Count;
        Assert.InRange(letters, 1, 5);
        Assert.InRange(rig.Part.DeadLetters.Totals.Bytes, 1, limits.MaxDeadLetterBytes);
        Assert.Equal(20 - letters, rig.Part.Outbox.Messages.Count());
        Assert.Equal([0u], rig.Report.Summary.FullQueues);

        var discarded = rig.Letters[0];
        Assert.True(rig.Apply(new GrainCommand { DeadLetter = new DeadLetterCommand { Id = discarded.Id, Discard = true } }).Found);
        rig.Run(10_000);
        Assert.Equal(letters, rig.Letters.Count);

        rig.Handler = _ => null;
        rig.Run(10_000);
        var dead = rig.Letters.Append(discarded).Select(letter => int.Parse(letter.Message.ToStringUtf8(), null));
        Assert.Equal(Enumerable.Range(0, 20), NumbersOf(rig.Taken).Concat(dead).Order());
        Assert.Empty(rig.Report.Summary.FullQueues);
    }

    [Fact]
    public void A_waiting_message_does_not_hold_back_its_channel_beyond_the_window()
    {
        var rig = new OutboxRig(new DeliveryLimits()) { Handler = message => message.Kind == "new" ? NotDeployed : null };
        var rounds = (int)(SessionTable.ChannelWindow / 1_000) + 5;
        for (var round = 0; round < rounds; round++)
        {
            rig.Send("a", Enumerable.Range(0, 999).Select(n => To("old", $"{n}")).Prepend(To("new", "x", round)));
            rig.Run(1_000);
        }

        Assert.Equal(rounds * 999, rig.Taken.Count);
        rig.Handler = _ => null;
        rig.Run(10_000);
        Assert.Equal(Enumerable.Range(0, rounds), NumbersOf(rig.Taken.Where(m => m.Kind == "new")));
    }

    [Fact]
    public void A_message_that_the_previous_release_delivered_after_closing_its_predecessor_is_not_redelivered()
    {
        var rig = new OutboxRig(new DeliveryLimits());
        rig.Send("a", To("mail", "x", 1), To("mail", "x", 2), To("mail", "x", 3));
        rig.Use(new SessionRef { SessionId = 1, Sequence = 1, LowestPending = 1 }, null);
        rig.Use(new SessionRef { SessionId = 1, Sequence = 2, LowestPending = 1 }, To("mail", "x", 2));
        rig.Lead();
        rig.Run(Minute);
        Assert.Equal([2, 1, 3], NumbersOf(rig.Taken));
    }

    [Fact]
    public void A_full_backlog_rejects_only_turns_that_send_to_its_kind_until_it_drains()
    {
        var rig = new OutboxRig(new DeliveryLimits { MaxBacklogBytes = 10 * DeliveryLimits.OverheadBytes }) { Handler = _ => NotDeployed };
        static GrainCommand Sending(string kind) => new() { Effects = new TurnEffects { Messages = { To(kind, "y") } } };
        rig.Send("a", Enumerable.Range(0, 9).Select(n => To("new", $"{n % 2}")));
        rig.Run(1_000);
        Assert.Null(rig.Report.Reject(Sending("new")));

        rig.Send("a", To("new", "0"));
        var failure = rig.Report.Reject(Sending("new"))!;
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.Overloaded), (failure.Outcome, failure.Code));
        Assert.Contains("kind 'new': 10 undelivered messages", failure.Message, StringComparison.Ordinal);
        Assert.Contains(NotDeployed.Message, failure.Message, StringComparison.Ordinal);
        Assert.Equal([0u], rig.Report.Summary.FullBacklogs);
        Assert.Null(rig.Report.Reject(Sending("other")));
        Assert.Null(rig.Report.Reject(new GrainCommand()));

        // The deployed handler sends to its own kind, and is rejected by the same limit.
        rig.Handler = _ => rig.Report.Reject(Sending("new"));
        rig.Run(Minute);
        Assert.Equal(10, rig.Taken.Count);
    }

    [Fact]
    public void A_receiver_that_stays_unreachable_is_reported_and_never_dead_lettered()
    {
        var rig = new OutboxRig(new DeliveryLimits { MaxBacklogBytes = 1 }) { Handler = _ => Failures.NotExecuted(ErrorCode.NoQuorum, "no leader") };
        rig.Send("a", To("mail", "x"));
        rig.Run(10_000);
        Assert.Empty(rig.Report.Summary.Delayed);
        rig.Run(10 * Minute);
        Assert.Equal(DelayReason.Unavailable, Assert.Single(rig.Report.Summary.Delayed).Reason);
        Assert.Equal([0u], rig.Report.Summary.FullBacklogs);
        Assert.Empty(rig.Letters);
    }

    [Fact]
    public void Ten_thousand_senders_keep_few_messages_in_flight_to_a_slow_grain_and_do_not_starve_others()
    {
        const int senders = 10_000, commitMs = 200;
        var rig = new OutboxRig(new DeliveryLimits());
        for (var i = 0; i < senders; i++) rig.Send($"{i}", To("hot", "x", i));
        rig.Send("late", To("cold", "y"));
        var (sender, now) = (rig.Sender, 0L);
        sender.Opened(Assert.IsType<OutboxCommand.Open>(Assert.Single(sender.Next(now))), 1, now);
        var first = sender.Next(now).Cast<OutboxCommand.Deliver>().ToLookup(order => order.Message.Message.Kind);
        Assert.Single(first["cold"]);

        var (mailbox, taken) = (new Queue<OutboxCommand.Deliver>(first["hot"]), new List<OutgoingMessage>());
        while (mailbox.TryDequeue(out var order))
        {
            Assert.InRange(mailbox.Count, 0, 3);
            taken.Add(order.Message.Message);
            sender.Delivered(order, null, now += commitMs);
            foreach (var next in sender.Next(now)) mailbox.Enqueue((OutboxCommand.Deliver)next);
        }

        Assert.Equal(Enumerable.Range(0, senders), NumbersOf(taken));
    }
}
