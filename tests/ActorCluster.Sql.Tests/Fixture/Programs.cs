using System.Reflection;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>Finds the programs that tests start as processes.</summary>
static class Programs
{
    public static string PathOf(string project, string assembly) =>
        Path.Combine(Metadata("RepositoryRoot"), project, "bin", Metadata("Configuration"), "net10.0", assembly);

    static string Metadata(string key) =>
        typeof(Programs).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == key).Value!;
}
