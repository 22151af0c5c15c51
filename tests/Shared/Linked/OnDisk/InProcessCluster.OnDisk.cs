namespace ActorCluster.Testing;

partial class InProcessCluster
{
    static partial void ChooseStorage(ActorClusterOptions options, ref ClusterNodeSetup setup)
    {
        if (!GrainsOnDisk.IsOn) return;
        EagerRowEngine.Configure(options);
        setup = setup with { RowEngine = new EagerRowEngine() };
    }
}
