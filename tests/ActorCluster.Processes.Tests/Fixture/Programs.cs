namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The programs that the build collects in this project's output (Programs.targets), where the dashboard's tests also find them.</summary>
static class Programs
{
    public static string Dll(string name) => Path.Combine(SourceTree.OutputOf("tests/ActorCluster.Processes.Tests"), "programs", name + ".dll");
}
