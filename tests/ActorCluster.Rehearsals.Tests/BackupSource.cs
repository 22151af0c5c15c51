using ActorCluster.Client.Backups;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Rehearsals.Tests;

/// <summary>A cluster with one storage node, whose backups the tests rehearse against.</summary>
sealed class BackupSource() : InProcessCluster(new ClusterBuilder().Partitions(Partitions).RequestTimeout(WaitTimeout).Connected())
{
    public const int Partitions = 2;

    public IGrainCaller Grains { get; private set; } = null!;

    public string Manual => PathOf("manual");

    public string Continuous => PathOf("continuous");

    public static IHost Build(Action<ActorClusterOptions> configure, Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Production });
        register(builder.Services.AddActorCluster(configure));
        return builder.Build();
    }

    /// <param name="register">Registers the application.</param>
    /// <param name="hasApplicationNode">Whether the application runs on a node of its own.</param>
    public async Task StartAsync(Action<IServiceCollection> register, bool hasApplicationNode = false)
    {
        Directory.CreateDirectory(Continuous);
        Builder = Builder.Hosted(hasApplicationNode ? null : register).Options(node =>
            (node.Name, node.ReplicationFactor, node.BackupTo, node.BackupInterval) = ("source", 1, Continuous, TimeSpan.FromMilliseconds(200)));
        await StartAsync(this);
        var caller = hasApplicationNode ? await AddApplicationNodeAsync(node => node.Hosted(register).RequestTimeout(WaitTimeout)) : Node;
        Grains = HostOf(caller).Services.GetRequiredService<IGrainCaller>();
    }

    public Task TakeManualAsync() => Client.Backups.TakeAsync(new BackupFolder(Manual));

    /// <summary>Waits until the continuous backup has all writes so far.</summary>
    public Task AwaitPointAsync()
    {
        var now = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return UntilAsync(async () => (await Client.Admin.MembersAsync()).Backup?.RestorableMs > now);
    }
}
