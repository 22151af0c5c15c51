using System.Runtime.CompilerServices;

namespace ActorCluster.Tests.Upgrades;

/// <summary>Lets this assembly stand in for the program that wrote the data, because a history names the assembly of an exception.</summary>
static class WriterAssembly
{
    [ModuleInitializer]
    internal static void Register() =>
        AppDomain.CurrentDomain.AssemblyResolve += (_, wanted) =>
            wanted.Name.Split(',')[0] == "ActorCluster.Tests" ? typeof(WriterAssembly).Assembly : null;
}
