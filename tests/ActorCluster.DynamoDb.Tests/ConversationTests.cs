namespace ActorCluster.DynamoDb.Tests;

/// <summary>Compares a node's responses with Amazon DynamoDB's.</summary>
public class ConversationTests
{
    static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Conversations");

    public static TheoryData<string> Files =>
        [.. Directory.GetFiles(Folder, "*.txt").Select(f => Path.GetFileNameWithoutExtension(f)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Files))]
    public async Task A_node_responds_as_DynamoDB_does(string about)
    {
        var differences = await new Conversation(await SharedApi.GetAsync()).HaveAsync(Path.Combine(Folder, about + ".txt"));
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }
}
