using System.Threading.Channels;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Primitives;

namespace ActorCluster.Node.Tests;

public sealed class DataDirectoryWatchesTests : IDisposable
{
    readonly string _root = Directory.CreateTempSubdirectory("actorcluster-content-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Writes_under_the_content_root_reach_no_watcher_and_the_settings_still_reload()
    {
        if (!OperatingSystem.IsLinux()) return;
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var ct = deadline.Token;
        var data = Directory.CreateDirectory(Path.Combine(_root, "data")).FullName;
        var pages = Directory.CreateDirectory(Path.Combine(_root, "pages")).FullName;
        var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = _root });
        builder.Configuration.AddJsonFile("appsettings.json", optional: true, reloadOnChange: true);
        builder.Services.AddActorCluster(ClusterBuilder.LoneOptions(data).CopyTo);
        using var host = builder.Build();

        // This watcher receives the same events as the configuration's, and reports them in order.
        var events = Channel.CreateUnbounded<string>();
        using var watcher = new FileSystemWatcher(_root) { IncludeSubdirectories = true };
        watcher.Created += (_, change) => events.Writer.TryWrite(change.FullPath);
        watcher.Changed += (_, change) => events.Writer.TryWrite(change.FullPath);
        watcher.EnableRaisingEvents = true;
        await host.StartAsync(ct);
        try
        {
            var node = host.Services.GetRequiredService<ClusterNode>();
            await node.Joined.WaitAsync(ct);
            await ChangesUntilAsync("before");
            var put = new Protocol.Keyspace.KvRequest { Put = new() { Key = "key" } };
            Assert.Null((await node.Kv.ExecuteAsync("key", put, ct)).Failure);
            Assert.DoesNotContain(await ChangesUntilAsync("after"), path => path.StartsWith(data, StringComparison.Ordinal));

            var reloaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var reloads = ChangeToken.OnChange(((IConfiguration)builder.Configuration).GetReloadToken, () => reloaded.TrySetResult());
            await File.WriteAllTextAsync(Path.Combine(_root, "next"), """{ "Color": "blue" }""", ct);
            File.Move(Path.Combine(_root, "next"), Path.Combine(_root, "appsettings.json"));
            await reloaded.Task.WaitAsync(ct);
            Assert.Equal("blue", builder.Configuration["Color"]);
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }

        async Task<List<string>> ChangesUntilAsync(string marker)
        {
            var (path, changes) = (Path.Combine(pages, marker), new List<string>());
            await File.WriteAllTextAsync(path, "", ct);
            while (await events.Reader.ReadAsync(ct) is var change && change != path) changes.Add(change);
            return changes;
        }
    }
}
