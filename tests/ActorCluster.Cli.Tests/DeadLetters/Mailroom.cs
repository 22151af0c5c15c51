using System.Collections.Concurrent;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cli.Tests.DeadLetters;

/// <summary>
/// Two nodes that require tokens and host a grain whose mail server can be down. There is one partition, so one node leads nothing.
/// </summary>
public class Mailroom : SharedCluster
{
    bool _hasStarted;

    public Mailroom()
        : this(kinds => kinds)
    {
    }

    protected Mailroom(Func<GrainKinds, GrainKinds> moreKinds, Action<ActorClusterOptions>? configure = null)
        : base(new ClusterBuilder(2).InMemory().Partitions(1).RequestTimeout(TimeSpan.FromMinutes(1)).Http().Tokens()
            .Options(node => node.DeadLetterAfter = TimeSpan.FromMilliseconds(50)).Options(configure)) =>
        Builder = Builder.Kinds(kinds => moreKinds(kinds).Add<OrderGrain>("order")
            .Add("mail", () => new MailGrain(this)).Add("fax", () => new MailGrain(this))
            .Add("broken", () => _hasStarted ? throw new InvalidOperationException("Cannot send after startup") : new MailGrain(this)));

    /// <summary>The identities whose mail can be sent. All other mail fails.</summary>
    public ConcurrentDictionary<string, bool> Reachable { get; } = new(StringComparer.Ordinal);

    /// <summary>Commits a turn that sends a text to a grain.</summary>
    public Task SendAsync(string kind, string identity, string text) =>
        Node.Grains.CallAsync<Empty>("order", identity, new ListValue { Values = { Value.ForString(kind), Value.ForString(text) } });

    /// <summary>Sends mail that fails, and returns the id of its dead letter.</summary>
    public async Task<string> MakeLetterAsync(string identity, string text = "hello", string kind = "mail")
    {
        await SendAsync(kind, identity, text);
        string? id = null;
        await UntilAsync(
            async () => (id = (await Node.DeadLetters.ListAsync(kind)).Letters.FirstOrDefault(l => l.Identity == identity)?.Id) is not null);
        return id!;
    }

    public async Task<long> DeliveredAsync(string identity) => (await Node.Grains.CallAsync<CounterValue>("mail", identity, new CounterGet())).Value;

    protected override async Task PrepareAsync()
    {
        _hasStarted = true;
        await CreateTokenAsync("reader", AccessRole.Reader);
        await CreateTokenAsync("writer", AccessRole.Writer);
        await CreateTokenAsync("limited", AccessRole.Writer, new AccessLimits { Kinds = { "mail" } });
    }

    sealed class OrderGrain : ReplicatedGrain<CounterState>
    {
        public OrderGrain()
        {
            On<ListValue>(order => Send(order.Values[0].StringValue, Identity, new StringValue { Value = order.Values[1].StringValue }));
            On<StringValue>(async (mail, ct) => await Grains.CallAsync<Empty>("mail", Identity, mail, ct));
        }
    }

    sealed class MailGrain : ReplicatedGrain<CounterState>
    {
        public MailGrain(Mailroom cluster)
        {
            On<StringValue>(mail => Deliver(cluster, mail.Value));
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }

        [System.Runtime.CompilerServices.MethodImpl(System.Runtime.CompilerServices.MethodImplOptions.NoInlining)]
        void Deliver(Mailroom cluster, string text)
        {
            if (!cluster.Reachable.ContainsKey(Identity))
                throw new InvalidOperationException($"Cannot send {text}", new IOException("The server is down."));
            State.Value++;
        }
    }
}
