using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization.Tests;

/// <summary>A process finds derived types in assemblies that it has never used.</summary>
public sealed class DeployedAssembliesTests
{
    [Fact]
    public void Only_the_dependents_of_a_base_type_are_loaded()
    {
        // The files stay, because Windows locks a loaded assembly.
        var directory = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "deployed")).FullName;
        var (damaged, missing) = (Path.Combine(directory, "Damaged.dll"), Path.Combine(directory, "Missing.dll"));
        File.WriteAllText(damaged, "not an assembly");
        string[] paths = [damaged, missing, Write(directory, "DeployedEvents", typeof(Base)), Write(directory, "DeployedOther", typeof(object))];
        var names = new TypeNames(typeof(Base));
        Assert.Empty(names.All());

        new DeployedAssemblies(paths).LoadDependentsOf(typeof(Base).Assembly);

        Assert.Equal("DeployedEvents.Derived", Assert.Single(names.All()).FullName);
        Assert.DoesNotContain(AppDomain.CurrentDomain.GetAssemblies(), assembly => assembly.GetName().Name == "DeployedOther");
    }

    static string Write(string directory, string name, Type parent)
    {
        var assembly = new PersistedAssemblyBuilder(new AssemblyName(name), typeof(object).Assembly);
        assembly.DefineDynamicModule(name).DefineType($"{name}.Derived", TypeAttributes.Public, parent).CreateType();
        var path = Path.Combine(directory, $"{name}.dll");
        assembly.Save(path);
        return path;
    }

    public abstract class Base;
}
