using Google.Protobuf.WellKnownTypes;
using Proto;

namespace ActorCluster.Hosting.Tests.ProtoActors;

public sealed class LateReplyTests
{
    const int Unanswered = 1000;

    [Fact]
    public async Task A_reply_to_a_node_that_has_restarted_completes_none_of_its_new_requests()
    {
        await using var hosts = new Hosts(3, services => services.AddProtoActors(proto => proto.AddProtoMessages(WrappersReflection.Descriptor)));
        for (var number = 0; number < 3; number++) await hosts.StartNodeAsync(number);
        await Task.WhenAll(hosts.Nodes.Select(node => node.Joined)).WaitAsync(Soon);
        var clerk = hosts.Running[1].System.Root.SpawnNamed(Props.FromProducer(() => new Clerk()), "clerk");
        using var abandoned = new CancellationTokenSource();
        var requests = Task.WhenAll(Enumerable.Range(0, Unanswered).Select(_ => AskAsync("wait", abandoned.Token)));
        Assert.Equal($"{Unanswered}", await AskAsync("count", Soon));
        await abandoned.CancelAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => requests);

        await hosts.RestartAsync(0);
        await UntilAsync(IsConnectedAsync, isConnected => isConnected);

        // The two starts make a different number of requests, so the next one is moved into the middle of the earlier ones.
        for (var i = 0; i < Unanswered / 2; i++) hosts.Running[0].System.Root.GetFuture().Dispose();
        Assert.Equal("current", await AskAsync("reply to all", Soon));

        // A PID remembers the system that has used it, so each request gets a new one.
        async Task<string> AskAsync(string text, CancellationToken ct) => (await hosts.Running[0].System.Root.RequestAsync<StringValue>(
            PID.FromAddress(clerk.Address, clerk.Id), new StringValue { Value = text }, ct)).Value;

        // Proto.Remote can lose a reply while it disposes the old connection.
        async Task<bool> IsConnectedAsync()
        {
            using var attempt = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            return await Record.ExceptionAsync(() => AskAsync("count", attempt.Token)) is null;
        }
    }

    sealed class Clerk : IActor
    {
        readonly List<PID> _waiting = [];

        public Task ReceiveAsync(IContext context)
        {
            switch ((context.Message as StringValue)?.Value)
            {
                case "wait":
                    _waiting.Add(context.Sender!);
                    break;
                case "count":
                    context.Respond(new StringValue { Value = $"{_waiting.Count}" });
                    break;
                case "reply to all":
                    foreach (var sender in _waiting) context.Send(sender, new StringValue { Value = "late" });
                    context.Respond(new StringValue { Value = "current" });
                    break;
            }

            return Task.CompletedTask;
        }
    }
}
