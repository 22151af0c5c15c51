using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;
using Proto.Mailbox;

namespace ActorCluster.Remoting.Tests;

/// <summary>
/// Tests Proto.Actor's single logger factory for all hosts in a process. These tests have their own collection, because they change process-wide
/// state.
/// </summary>
[Collection(nameof(EngineLogTests))]
[CollectionDefinition(nameof(EngineLogTests), DisableParallelization = true)]
public sealed class EngineLogTests
{
    /// <summary>Proto.Actor's types keep their first logger, so the factory must be set before any test creates an actor system.</summary>
    [ModuleInitializer]
    internal static void SetLoggerFactory() => EngineLog.To(new RecordedLog()).Dispose();

    [Fact]
    public void Every_host_receives_ProtoActor_logs_until_it_is_disposed()
    {
        var (one, other) = (new RecordedLog(), new RecordedLog());
        using var ofOne = EngineLog.To(one);
        var kept = Log.CreateLogger("Proto.Something"); // Proto.Actor's types cache their loggers like this.
        using (EngineLog.To(other))
        using (EngineLog.To(other)) // Two nodes in one host.
        {
            kept.LogWarning("while both are there");
        }

        kept.LogWarning("when one has ended");

        Assert.Equal(["Warning: while both are there", "Warning: when one has ended"], one.All);
        Assert.Equal(["Warning: while both are there"], other.All);
    }

    [Fact]
    public void A_lost_peer_is_not_logged_as_a_warning()
    {
        var log = new RecordedLog();
        using var registration = EngineLog.To(log);

        Log.CreateLogger("Proto.Remote.ServerConnector").LogError("stopping the connection");
        Log.CreateLogger("Proto.Remote.MessageBatchFactory").LogError("no serializer");

        Assert.Equal(["Debug: stopping the connection", "Error: no serializer"], log.All);
    }

    [Fact]
    public async Task An_actor_that_stops_while_it_awaits_a_task_causes_no_warning()
    {
        var log = new RecordedLog();
        using var registration = EngineLog.To(log);
        await using var system = new ActorSystem();
        var awaited = new TaskCompletionSource();
        var watch = new ContinuationWatch();
        var mailbox = UnboundedMailbox.Create(watch);
        system.Root.Spawn(Props.FromFunc(context =>
        {
            if (context.Message is Started)
            {
                context.ReenterAfter(awaited.Task, static () => { });
                // Proto.Actor posts no continuation if the stop finds a cancellation token to cancel, and StopAsync may create one by watching.
                mailbox.PostSystemMessage(Stop.Instance);
            }

            if (context.Message is not Stopping) return Task.CompletedTask;
            // A continuation that arrives after the actor is gone becomes a dead letter, and Proto.Actor logs nothing.
            awaited.SetResult();
            return watch.Posted.Task.WaitAsync(Wait.Soon);
        }).WithMailbox(() => mailbox));

        await Wait.UntilAsync(() => log.All.Any(IsAboutContinuation));
        Assert.StartsWith("Debug: ", log.All.First(IsAboutContinuation), StringComparison.Ordinal);

        static bool IsAboutContinuation(string line) => line.Contains("Dropping Continuation", StringComparison.Ordinal);
    }

    [Fact]
    public void An_application_keeps_its_own_factory()
    {
        var before = Log.GetLoggerFactory();
        try
        {
            var own = new RecordedLog();
            Log.SetLoggerFactory(own);
            using var registration = EngineLog.To(new RecordedLog());
            Assert.Same(own, Log.GetLoggerFactory());

            // Choosing to have no log is also respected.
            Log.SetLoggerFactory(NullLoggerFactory.Instance);
            using var another = EngineLog.To(new RecordedLog());
            Assert.Same(NullLoggerFactory.Instance, Log.GetLoggerFactory());
        }
        finally
        {
            Log.SetLoggerFactory(before);
        }
    }

    [Fact]
    public void A_host_without_a_log_does_not_silence_later_hosts()
    {
        var before = Log.GetLoggerFactory();
        try
        {
            Log.SetLoggerFactory(new Proto.Logging.NullLoggerFactory()); // This is how a process begins.
            using var silent = EngineLog.To(NullLoggerFactory.Instance);
            var kept = Log.CreateLogger("Proto.Something");
            var log = new RecordedLog();
            using var later = EngineLog.To(log);

            kept.LogWarning("for the later host");

            Assert.Equal(["Warning: for the later host"], log.All);
        }
        finally
        {
            Log.SetLoggerFactory(before);
        }
    }

    [Fact]
    public void A_host_that_ended_without_unregistering_does_not_affect_the_others()
    {
        var ended = LoggerFactory.Create(static _ => { });
        var log = new RecordedLog();
        using var ofEnded = EngineLog.To(ended);
        using var ofOther = EngineLog.To(log);
        ended.Dispose();

        Log.CreateLogger("Proto.Anything").LogWarning("still here");

        Assert.Equal(["Warning: still here"], log.All);
    }

    sealed class ContinuationWatch : IMailboxStatistics
    {
        public TaskCompletionSource Posted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void MessagePosted(object message)
        {
            if (message is Continuation) Posted.TrySetResult();
        }

        public void MailboxStarted() { }

        public void MessageReceived(object message) { }

        public void MailboxEmpty() { }
    }
}
