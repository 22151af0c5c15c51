// Writes data with the nodes of a release, as clients do, and keeps the data directories.
// Arguments: the node's assembly, an empty directory for the data, the file to make.
using System.Diagnostics;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Proto.Cluster;

const int Terminate = 15;
var (node, root, file) = (args[0], args[1], args[2]);
File.Delete(file);
using var archive = ZipFile.Open(file, ZipArchiveMode.Create);
await WriteAsync("one", 1);
await WriteAsync("three", 3);

async Task WriteAsync(string name, int count)
{
    var ports = FreePorts(2 * count);
    var seeds = string.Join(',', ports.Take(count).Select(p => $"127.0.0.1:{p}"));
    var nodes = Enumerable.Range(0, count).Select(Start).ToArray();
    for (var i = 0; i < count; i++) await HealthyAsync(i);
    await using var client = await ActorClusterClient.ConnectAsync(seeds.Split(','));

    var values = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
    await PutAsync("empty", []);
    await PutAsync("binary", [.. Enumerable.Range(0, 256).Select(b => (byte)b)]);
    await PutAsync(new string('k', 1024), "the longest key"u8.ToArray());
    await PutAsync("Schlüssel/鍵", "not ASCII"u8.ToArray());
    for (var i = 0; i < 150; i++) await PutAsync($"key-{i % 100}", Encoding.UTF8.GetBytes($"value {i}"));
    for (var i = 0; i < 10; i++)
    {
        await client.Kv.DeleteAsync($"key-{i}");
        values.Remove($"key-{i}");
    }

    // A session of its own, whose repeats must get their stored replies.
    var session = (await AskAsync<KvReply>(client, "kv", new KvRequest { OpenSession = new OpenSession { Owner = 7, Label = "release" } })).SessionId;
    var put = await AskAsync<KvReply>(
        client,
        "kv",
        new KvRequest { Session = Numbered(session, 1), Put = new KvPut { Key = "session", Value = ByteString.CopyFromUtf8("first") } });
    var add = await AskAsync<GrainReply>(client, "counter", new GrainCall
    {
        Session = Numbered(session, 2),
        MessageType = CounterAdd.Descriptor.FullName,
        Message = new CounterAdd { Amount = 5 }.ToByteString(),
    });
    await PutAsync("session", "second"u8.ToArray());

    // One node misses some writes and comes back; they follow the snapshots of the others.
    Kill(nodes[^1].Id, Terminate);
    await nodes[^1].WaitForExitAsync();
    if (count > 1) await WriteMoreAsync();
    nodes[^1] = Start(count - 1);
    await HealthyAsync(count - 1);
    await WriteMoreAsync();
    var counters = new SortedDictionary<string, long>(StringComparer.Ordinal) { ["session"] = 5 };
    for (var i = 0; i < 30; i++)
        counters[$"counter-{i % 10}"] =
            (await client.Grains.CallAsync<CounterValue>("counter", $"counter-{i % 10}", new CounterAdd { Amount = i })).Value;

    var members = await client.Admin.MembersAsync();
    var contents = new
    {
        Time = DateTimeOffset.UtcNow,
        members.ClusterId,
        Members = members.Members_.ToDictionary(m => m.Name, m => m.Uid),
        Values = values,
        Counters = counters,
        Session = new { Id = session, Put = put.ToByteArray(), Add = add.ToByteArray() },
    };
    // The last one is killed, the others stop as they should.
    nodes[^1].Kill();
    foreach (var one in nodes[..^1]) Kill(one.Id, Terminate);
    foreach (var one in nodes) await one.WaitForExitAsync();

    using (var stream = archive.CreateEntry($"{name}/contents.json").Open()) JsonSerializer.Serialize(stream, contents);
    foreach (var path in Directory.EnumerateFiles(Path.Combine(root, name), "*", SearchOption.AllDirectories))
    {
        if (Path.GetFileName(path) is "lock" or "spare.new") continue;
        Keep(path, Path.GetRelativePath(root, path));
    }

    Process Start(int i) => Process.Start("dotnet",
    [
        node, "--name", $"n{i + 1}", "--listen", $"127.0.0.1:{ports[i]}", "--http", $"127.0.0.1:{ports[count + i]}", "--seeds", seeds, "--expect",
        $"{count}",
        "--data", Path.Combine(root, name, $"n{i + 1}"), "--partitions", "2", "--snapshot-entries", "50",
    ]);

    async Task HealthyAsync(int i)
    {
        using var http = new HttpClient();
        while (!await IsHealthyAsync()) await Task.Delay(100);

        async Task<bool> IsHealthyAsync()
        {
            try
            {
                return (await http.GetAsync($"http://127.0.0.1:{ports[count + i]}/health")).IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false; // it does not listen yet
            }
        }
    }

    async Task PutAsync(string key, byte[] value)
    {
        await client.Kv.PutAsync(key, value);
        values[key] = value;
    }

    async Task WriteMoreAsync()
    {
        for (var i = 0; i < 80; i++) await PutAsync($"later-{i % 20}", Encoding.UTF8.GetBytes($"value {values.Count} of {i}"));
    }
}

static SessionRef Numbered(ulong session, ulong sequence) => new() { SessionId = session, Sequence = sequence, LowestPending = 1 };

static async Task<T> AskAsync<T>(ActorClusterClient client, string kind, IMessage message)
{
    using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(10));
    return await client.Cluster.RequestAsync<T>("session", kind, message, patience.Token) ?? throw new TimeoutException($"{kind} does not answer");
}

// Segments are reserved in full: the zeros at their end are only counted.
void Keep(string path, string name)
{
    var content = File.ReadAllBytes(path);
    var entry = archive.CreateEntry(name, CompressionLevel.SmallestSize);
    entry.Comment = $"{content.Length}";
    using var stream = entry.Open();
    stream.Write(content.AsSpan().TrimEnd((byte)0));
}

static int[] FreePorts(int count)
{
    var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToArray();
    foreach (var listener in listeners) listener.Start();
    var ports = listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port).ToArray();
    foreach (var listener in listeners) listener.Stop();
    return ports;
}

[DllImport("libc", EntryPoint = "kill")]
static extern int Kill(int process, int signal);
