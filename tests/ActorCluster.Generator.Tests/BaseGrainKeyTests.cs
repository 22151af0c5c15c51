using ActorCluster.Generator.Tests.Contracts;
using ActorCluster.Grains;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Tests;

public interface IKeyReader : IGrainWithGuidCompoundKey
{
    Task<string> Read();
}

/// <summary>A base class that implements no grain interface can read its key.</summary>
public sealed class BaseGrainKeyTests
{
    const string Calls = """
        object[] Keys() => [
            this.GetPrimaryKey(), this.GetPrimaryKey(out var a), this.GetPrimaryKeyLong(), this.GetPrimaryKeyLong(out var b),
            this.GetPrimaryKeyString(), this.GetGrainId(), this.AsReference<IOwn>()];
        """;

    [Theory]
    [InlineData($"abstract class Base<T> : Grain<T> where T : class, new() {{ {Calls} }}")]
    [InlineData($"abstract class Base : InMemoryGrain {{ {Calls} }}")]
    [InlineData($"class Own : InMemoryGrain, IOwn {{ {Calls} }}")]
    [InlineData("static class Keys { public static string GetPrimaryKey(this ReplicatedGrain grain) => grain.Identity; } "
        + "abstract class Base : InMemoryGrain { string Key => this.GetPrimaryKey(); }")]
    [InlineData("abstract class Base : InMemoryGrain { protected string GetPrimaryKey() => Identity; string Key => this.GetPrimaryKey(); }")]
    [InlineData("abstract class Base : InMemoryGrain, IDisposable { public void Dispose() => Log(this); "
        + "static void Log(IGrain grain) { } static void Log(IDisposable other) { } }")]
    public void The_calls_compile_also_without_the_priorities_of_CSharp_13(string source)
    {
        var compilation = ContractBuild.Compile("interface IOwn : IGrainWithGuidKey; " + source);
        var older = CSharpSyntaxTree.ParseText(compilation.SyntaxTrees[0].ToString(), new CSharpParseOptions(LanguageVersion.CSharp12));
        Assert.DoesNotContain(
            compilation.RemoveAllSyntaxTrees().AddSyntaxTrees(older).GetDiagnostics(),
            found => found.Severity >= DiagnosticSeverity.Warning && found.Id != "CS1701");
    }

    [Fact]
    public async Task A_base_class_gets_the_key_of_its_grain()
    {
        await using var app = await TestApplication.Of(services => services.AddGrain<KeyReader>()).StartAsync();
        var key = Guid.NewGuid();
        Assert.Equal($"{key} eu keyreader/{key:N}+eu {key:N}+eu", await app.Grains.GetGrain<IKeyReader>(key, keyExtension: "eu").Read());
    }

    public abstract class KeyReaderBase : InMemoryGrain
    {
        public Task<string> Read() => Task.FromResult(
            $"{this.GetPrimaryKey(out var extension)} {extension} {this.GetGrainId()} {this.AsReference<IKeyReader>().GetPrimaryKeyString()}");
    }

    public sealed class KeyReader : KeyReaderBase, IKeyReader;
}
