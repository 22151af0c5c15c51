namespace ActorCluster.Packages.Tests;

/// <summary>A project without any setting cannot build code that loses data. Generators and analyzers report on different paths.</summary>
[Collection(InstallationCollection.Name)]
public class DiagnosticTests(Installation installed)
{
    [Theory]
    [InlineData("ACTOR012", """
        public class Till : ActorCluster.Grains.Grain<Bill>;
        public class Bill { string _number; internal string Number => _number ??= $"{Guid.NewGuid()}"; }
        """)]
    [InlineData("ACTOR070", """
        public class Till : ActorCluster.Grains.Grain<List<int>>
        {
            public void Add(List<int> all) => all.ForEach(async n => State.Add(await Task.FromResult(n)));
        }
        """)]
    public async Task The_build_fails_unless_a_pragma_accepts_the_loss(string id, string source)
    {
        var folder = installed.Folder(id);
        await File.WriteAllTextAsync(Path.Combine(folder, "Tills.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
              <ItemGroup><PackageReference Include="ActorCluster.Server" Version="{Build.Version}" /></ItemGroup>
            </Project>
            """);
        await File.WriteAllTextAsync(Path.Combine(folder, "Till.cs"), source);

        var (code, output) = await installed.Sdk.TryAsync(folder, "build");
        Assert.Equal(1, code);
        Assert.Contains($"error {id}", output, StringComparison.Ordinal);

        await File.WriteAllTextAsync(Path.Combine(folder, "Till.cs"), $"#pragma warning disable {id}\n{source}");
        await installed.Sdk.RunAsync(folder, "build", "--no-restore");
    }
}
