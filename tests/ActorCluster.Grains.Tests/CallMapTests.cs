using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Turns;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

public sealed class CallMapTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(12)]
    public void It_behaves_like_a_dictionary_while_it_grows_and_shrinks(int keys)
    {
        var random = new Random(keys);
        Invocation[] calls = [.. Enumerable.Range(0, 2 * keys).Select(number => CallWith((ulong)(number % keys)))];
        var (map, expected) = (default(CallMap<ulong, ByHash>), new Dictionary<ulong, Invocation>());
        for (var step = 0; step < 2000; step++)
        {
            var call = calls[random.Next(calls.Length)];
            var key = ByHash.KeyOf(call);
            var isGrowing = step / 100 % 2 == 0;
            if (random.NextDouble() < (isGrowing ? 0.7 : 0.05))
            {
                map.Set(call);
                expected[key] = call;
            }
            else
            {
                map.Remove(call);
                if (expected.GetValueOrDefault(key) == call) expected.Remove(key);
            }

            Assert.Same(expected.GetValueOrDefault(key), map.Find(key));
            Assert.Equal(expected.Count, map.Count);
            Assert.True(expected.Values.ToHashSet().SetEquals(map.Calls));
        }
    }

    static Invocation CallWith(ulong hash) =>
        new(new GrainRequest(new Empty(), "any", null, hash) { Handler = GrainHandler.Of<Empty>() }, default, 0);

    readonly struct ByHash : ICallIndex<ulong>
    {
        public static ulong KeyOf(Invocation call) => call.Request.Hash;
    }
}
