using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Tests;

/// <summary>
/// Checks that the folders of the grain engine have no dependency cycle. Released namespaces do not follow the folders, so the test resolves each
/// name with the compiler.
/// </summary>
public sealed class EngineLayerTests
{
    const string Assembly = "ActorCluster.Grains";
    const string Root = "(root)";

    const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    /// <summary>Each layer may use only the layers before it.</summary>
    static readonly string[] Layers = ["Model", "Diagnostics", "Storage", "Turns", "BuiltIn", "Execution", "Hosting", "Features", Root];

    static readonly Lazy<List<SyntaxTree>> Trees = new(Parse);
    static readonly Lazy<List<Dependency>> Dependencies = new(FindDependencies);

    [Fact]
    public void No_folder_uses_a_higher_layer()
    {
        Assert.Contains(Dependencies.Value, dependency => dependency is { From: "Execution", To: "Turns" });
        var upward = Dependencies.Value.Where(dependency => LayerOf(dependency.To) > LayerOf(dependency.From)).ToList();
        Assert.True(upward.Count == 0, string.Join('\n', upward));
    }

    [Fact]
    public void A_file_without_public_types_has_the_namespace_of_its_layer_or_feature() => Assert.Empty(
        from tree in Trees.Value
        from declared in tree.GetCompilationUnitRoot().Members.OfType<FileScopedNamespaceDeclarationSyntax>()
        where !declared.Members.Any(type => type.Modifiers.Any(SyntaxKind.PublicKeyword))
        let folder = FolderOf(tree.FilePath)
        where declared.Name.ToString() != (folder == Root ? Assembly : $"{Assembly}.{folder.Replace('/', '.')}")
        select tree.FilePath);

    [Fact]
    public void The_folders_have_no_cycle()
    {
        var remaining = Dependencies.Value.ToList();
        while (remaining.Count > 0)
        {
            var users = remaining.Select(dependency => dependency.From).ToHashSet(StringComparer.Ordinal);
            var leaves = remaining.RemoveAll(dependency => !users.Contains(dependency.To));
            Assert.True(leaves > 0, $"These folders are in a cycle or depend on one: {string.Join(", ", users)}");
        }
    }

    static List<SyntaxTree> Parse()
    {
        var project = Path.Combine(ArchitectureTests.Root, "src", Assembly);
        return
        [
            .. from path in Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
               let file = Path.GetRelativePath(project, path)
               where FolderOf(file) is not ("obj" or "bin")
               select CSharpSyntaxTree.ParseText(File.ReadAllText(path), path: file),
        ];
    }

    static List<Dependency> FindDependencies()
    {
        var trees = Trees.Value;
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileNameWithoutExtension(path) != Assembly)
            .Select(path => MetadataReference.CreateFromFile(path));
        var compilation = CSharpCompilation.Create(Assembly, [.. trees, CSharpSyntaxTree.ParseText(ImplicitUsings)], references);
        return [.. trees.SelectMany(tree => DependenciesOf(compilation.GetSemanticModel(tree))).Distinct()];
    }

    static IEnumerable<Dependency> DependenciesOf(SemanticModel file) =>
        from name in file.SyntaxTree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
        let symbol = file.GetSymbolInfo(name).Symbol
        where symbol is not (null or INamespaceSymbol)
        from declaration in symbol.DeclaringSyntaxReferences
        let path = file.SyntaxTree.FilePath
        let dependency = new Dependency(FolderOf(path), FolderOf(declaration.SyntaxTree.FilePath), $"{path} uses {symbol.Name}")
        where dependency.From != dependency.To
        select dependency;

    static string FolderOf(string file) => file.Split(Path.DirectorySeparatorChar) switch
    {
        ["Features", var feature, _, ..] => $"Features/{feature}",
        [var folder, _, ..] => folder,
        _ => Root,
    };

    static int LayerOf(string folder)
    {
        var layer = folder.Split('/')[0];
        Assert.Contains(layer, Layers);
        return Array.IndexOf(Layers, layer);
    }

    sealed record Dependency(string From, string To, string Reason);
}
