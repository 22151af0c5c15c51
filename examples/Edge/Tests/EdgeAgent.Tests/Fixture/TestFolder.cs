namespace EdgeAgent.Tests.Fixture;

sealed class TestFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("edge-agent-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
