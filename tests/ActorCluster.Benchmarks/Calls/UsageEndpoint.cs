using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks.Calls;

/// <summary>Runs in a server process, and sends each connection the bytes that the process has allocated, logged, sent and received.</summary>
sealed class UsageEndpoint(IPEndPoint endpoint, Func<long> logBytes) : BackgroundService
{
    const int Counters = 4;

    /// <summary>Returns the sum of the counters of several processes, without their CPU time.</summary>
    public static async Task<Usage> ReadAsync(IEnumerable<IPEndPoint> endpoints, CancellationToken ct)
    {
        var sum = default(Usage);
        foreach (var endpoint in endpoints)
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(endpoint, ct);

            // A baseline build may have fewer counters. The missing ones stay zero.
            var bytes = new byte[Counters * sizeof(long)];
            _ = await connection.GetStream().ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
            var counters = MemoryMarshal.Cast<byte, long>(bytes.AsSpan());
            sum += new Usage(0, AllocatedBytes: counters[0], LogBytes: counters[1], SentBytes: counters[2], ReceivedBytes: counters[3]);
        }

        return sum;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var listener = new TcpListener(endpoint);
        listener.Start();
        while (true)
        {
            using var connection = await listener.AcceptTcpClientAsync(stoppingToken);
            long[] counters = [GC.GetTotalAllocatedBytes(), logBytes(), TcpTraffic.SentBytes(), TcpTraffic.ReceivedBytes()];
            await connection.GetStream().WriteAsync(MemoryMarshal.AsBytes(counters.AsSpan()).ToArray(), stoppingToken);
        }
    }
}
