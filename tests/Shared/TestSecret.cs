namespace ActorCluster.Testing;

/// <summary>The secret of the closed clusters in tests. A client that has it as its token is an operator.</summary>
public static class TestSecret
{
    public const string Text = "ssssssssssssssssssssssssssssssssssssssss";
}
