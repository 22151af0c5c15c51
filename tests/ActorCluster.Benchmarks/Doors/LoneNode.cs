using System.Text.Json;
using ActorCluster.Benchmarks.Load;
using ActorCluster.Benchmarks.Systems;

namespace ActorCluster.Benchmarks.Doors;

/// <summary>A single node that leads all partitions and has no peers, so that only its HTTP request path is measured.</summary>
sealed class LoneNode : IDisposable
{
    static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);

    readonly string _secret = Convert.ToHexStringLower(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32));
    readonly bool _hasTokens;

    /// <param name="nodeDll">The node assembly.</param>
    /// <param name="directory">The directory for the node's data.</param>
    /// <param name="tokens">Whether callers need a token.</param>
    public LoneNode(string nodeDll, string directory, bool tokens)
    {
        var ports = ServerProcess.FreeEndpoints(2);
        string[] access = [];
        if (tokens)
        {
            var file = Path.Combine(directory, "secret");
            File.WriteAllText(file, _secret);
            access = ["--tokens", "true", "--cluster-secret", file];
            _hasTokens = true;
        }

        Server = new ServerProcess(
            "n1", ports[1], Path.Combine(directory, $"lone-{tokens}.log"), "dotnet",
            [
                nodeDll, "--name", "n1", "--listen", ports[0].ToString(), "--http", ports[1].ToString(), "--seeds",
                ports[0].ToString(), "--expect", "1", "--data", Path.Combine(directory, $"lone-{tokens}"), .. access,
            ]);
    }

    public ServerProcess Server { get; }

    /// <summary>Starts the node and writes the keys.</summary>
    /// <returns>The requests that read those keys.</returns>
    public async Task<IReadOnlyList<byte[]>> StartAsync(Workload workload, CancellationToken ct)
    {
        Server.Start();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(StartLimit);
        while (!await IsReadyAsync(limit.Token))
        {
            Server.ThrowIfEnded();
            await Task.Delay(TimeSpan.FromMilliseconds(50), limit.Token);
        }

        var token = _hasTokens ? await MakeTokenAsync(limit.Token) : null;
        await LoadRun.SendAllAsync(
            [Server.Http],
            [.. workload.Keys.Select((key, i) => Workload.Http("PUT", "/v1/kv/" + key, "application/octet-stream", workload.Values[i], token))],
            16,
            ct);
        return [.. workload.Keys.Select(key => Workload.Http("GET", "/v1/kv/" + key, "", [], token))];
    }

    public void Dispose() => Server.Dispose();

    /// <summary>Creates a cluster-issued token, which is what applications use instead of the cluster secret.</summary>
    async Task<string> MakeTokenAsync(CancellationToken ct)
    {
        using var connection = new HttpConnection(Server.Http);
        await connection.ConnectAsync(ct);
        var status = await connection.RequestAsync(Workload.Http("PUT", "/v1/tokens/load?role=writer", "", [], _secret), ct);
        if (status != 200) throw new InvalidOperationException($"no token: {LoadRun.Text(connection)}");
        using var made = JsonDocument.Parse(connection.Body);
        return made.RootElement.GetProperty("token").GetString()!;
    }

    async Task<bool> IsReadyAsync(CancellationToken ct)
    {
        try
        {
            using var connection = new HttpConnection(Server.Http);
            await connection.ConnectAsync(ct);
            return await connection.RequestAsync(Workload.Http("GET", "/health/ready", "", []), ct) == 200;
        }
        catch (Exception e) when (e is System.Net.Sockets.SocketException or IOException)
        {
            return false; // still starting
        }
    }
}
