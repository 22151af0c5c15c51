using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cli.Tests;

/// <summary>
/// Optimized code, such as that of ReadyToRun, can leave out the frame of a library's method that ends with a scan. Here, this assembly is the
/// library, and System.Linq is the host that calls it.
/// </summary>
public sealed class CallingAssemblyTests
{
    [Fact]
    public void An_optimized_method_scans_its_own_assembly_for_grains() => AssertScans(AddGrains, services => services.AddGrains(Own));

    [Fact]
    public void An_optimized_method_scans_its_own_assembly_for_workflows() => AssertScans(AddWorkflows, services => services.AddWorkflows(Own));

    static Assembly Own => typeof(CallingAssemblyTests).Assembly;

    static void AssertScans(Func<IServiceCollection, IServiceCollection> library, Func<IServiceCollection, IServiceCollection> expected)
    {
        IServiceCollection[] host = [new ServiceCollection()];

        Assert.Equal(expected(new ServiceCollection()).Count, host.Select(library).Single().Count);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static IServiceCollection AddGrains(IServiceCollection services) => services.AddGrains();

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static IServiceCollection AddWorkflows(IServiceCollection services) => services.AddWorkflows();
}
