using System.Runtime.CompilerServices;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Testing;

/// <summary>Makes every <see cref="GrainTest"/> of the assembly obey <see cref="GrainsOnDisk"/>.</summary>
static class GrainTestOnDisk
{
    [ModuleInitializer]
    public static void Install()
    {
        if (GrainsOnDisk.IsOn) GrainTest.NewGrainRows = GrainRowsOfTests.Create;
    }
}
