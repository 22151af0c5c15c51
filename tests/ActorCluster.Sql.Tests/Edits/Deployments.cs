using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Protocol.Backup;
using ActorCluster.Sql.Tests.Fixture;

namespace ActorCluster.Sql.Tests.Edits;

/// <summary>A cluster with a continuous backup, whose application is replaced by one version after another.</summary>
sealed class Deployments(string archive, bool hasApplicationNodes) : InProcessCluster(Shop.Archiving(archive))
{
    ClusterNode? _application;

    public string Archive => archive;

    /// <summary>Gets a client that has connected since the last deployment.</summary>
    public new ActorClusterClient Client { get; private set; } = null!;

    public string Seed => Address;

    /// <summary>Stops the running version, and starts another.</summary>
    public async Task DeployAsync(Action<GrainKinds> kinds)
    {
        if (Client is not null) await Client.DisposeAsync();
        if (_application is not null) await StopAsync(_application);
        if (!hasApplicationNodes) Builder = Builder.Kinds(kinds);
        if (Nodes.Count == 0) await AddNodeAsync();
        else if (!hasApplicationNodes) await RestartAsync(0);
        if (hasApplicationNodes) _application = await AttachAsync(kinds);
        Client = await ConnectAsync();
    }

    /// <summary>Starts an application node in addition to the running version.</summary>
    public Task<ClusterNode> AttachAsync(Action<GrainKinds> kinds) =>
        AddApplicationNodeAsync(node => node.Kinds(kinds).DefaultTimeouts().Options(options => options.Application = "shop"));

    public IEdited Grain(string kind, int number) => Client.GetGrain<IEdited>(KeyOf(number), kind);

    public static Guid KeyOf(int number) => new(number, 0xabc, 0xdef, new byte[8]);

    /// <summary>Waits until the archive holds everything that was written, and returns its newest point.</summary>
    public async Task<ArchivePoint> BackedUpAsync() =>
        (await new Archive(new BackupFolder(archive)).ReadAsync(await Shop.BackedUpAsync(Client, archive), Soon)).Point!;

    public Task<(int Code, string Output)> MigrateAsync(string kind, params string[] options) =>
        Commands.RunAsync(["--seeds", Seed, "--timeout", "120", "grain", "migrate", kind, .. options]);
}
