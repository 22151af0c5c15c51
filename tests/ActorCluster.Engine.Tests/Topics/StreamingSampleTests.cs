using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Topics;

[Grain("number-producer")]
public interface INumberProducer : IGrain
{
    Task StartProducing(string key);

    Task StopProducing();
}

/// <summary>
/// Has the behavior of Microsoft's Orleans Streaming sample: a timer publishes a number every second, a consumer grain is activated by its implicit
/// subscription, and the client listens to the same stream.
/// </summary>
public sealed class StreamingSampleTests : RuleTest
{
    static readonly KeyedTopic Numbers = new("numbers");

    [Fact]
    public void An_implicit_subscriber_and_a_client_get_the_numbers_of_their_key() =>
        Run(kinds => kinds.Add<ProducerGrain>("number-producer").Add<ConsumerGrain>("consumer"), async () =>
        {
            var key = new Guid("0f8fad5b-d9cb-469f-a165-70867728950e").ToString();
            var heard = Client.ReadTopicAsync<int>(Numbers, key).Take(5).Select(e => e.Value).ToListAsync();
            await Client.NumberProducer("other").StartProducing("other");
            await Client.NumberProducer("my-producer").StartProducing(key);
            Assert.Equal([0, 1, 2, 3, 4], await heard);

            await Client.NumberProducer("my-producer").StopProducing();
            await Delay(5_000);
            Assert.Equal([0, 1, 2, 3, 4], Cluster.State<List<int>>("consumer", key));
        });

    public sealed class ProducerGrain : Grain<Money>, INumberProducer
    {
        IDisposable? _timer;
        int _counter;

        public Task StartProducing(string key)
        {
            _timer = StartTimer(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), () => Publish(Numbers, key, _counter++));
            return Task.CompletedTask;
        }

        public Task StopProducing()
        {
            _timer?.Dispose();
            return Task.CompletedTask;
        }
    }

    public sealed class ConsumerGrain : Grain<List<int>>
    {
        public ConsumerGrain() => OnEvents<int>(Numbers, events => State.AddRange(events.Select(e => e.Value)));
    }
}
