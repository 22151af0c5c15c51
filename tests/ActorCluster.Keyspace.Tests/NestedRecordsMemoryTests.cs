using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Xunit.Abstractions;

namespace ActorCluster.Keyspace.Tests;

[CollectionDefinition(nameof(NestedRecordsMemoryTests), DisableParallelization = true)] // The test measures the heap of the process.
[Collection(nameof(NestedRecordsMemoryTests))]
public sealed class NestedRecordsMemoryTests(ITestOutputHelper output)
{
    /// <summary>Ten times the rate of the benchmark <c>checkout</c>, and all in one partition.</summary>
    const int CallsPerMs = 14;

    const int DurationMs = 40_000;
    const uint CapacityKib = 16 * 1024;

    [Fact]
    public void The_heap_stays_within_the_capacity_under_a_high_rate_of_calls()
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var records = new NestedRecords();
        var reply = new CommandReply { PartReply = Bytes(100) };
        var template = new NestedRequest { Request = 1, KeepMs = 5_000, Follows = Bytes(40), ReadRequests = Bytes(8), ReadReplies = Bytes(80) };
        for (ulong call = 1; call <= CallsPerMs * DurationMs; call++)
        {
            var request = new NestedRequest(template) { ParentLow = call };
            records.Store(new SessionRef { Nested = request, NestedCapacityKib = CapacityKib }, reply);
            if (call % CallsPerMs == 0) records.Pass(1);
        }

        var used = GC.GetTotalMemory(forceFullCollection: true) - before;
        output.WriteLine($"{records.Count} records use {used} bytes, and count as {records.Bytes}");
        Assert.InRange(used, CapacityKib * 1024 / 2, CapacityKib * 1024);
    }

    static ByteString Bytes(int count) => ByteString.CopyFrom(new byte[count]);
}
