using EdgeAgent.Tests.Fixture;

namespace EdgeAgent.Tests;

public sealed class WorkbenchTests
{
    [Fact]
    public void A_function_is_assembled_and_tried_without_an_agent()
    {
        using var folder = new TestFolder();
        var text = Path.Combine(folder.Path, "hello.wat");
        File.Copy(Path.Combine(AppContext.BaseDirectory, "functions", "hello.wat"), text);
        using var output = new StringWriter { NewLine = "\n" };
        foreach (var file in (string[])[text, Workbench.Assemble(text)]) Workbench.Try(file, ["POST", "/x", "body"], output);
        Assert.Equal(string.Concat(Enumerable.Repeat("200\ncontent-type: text/plain\n\nHello from the edge!\n\n", 2)), output.ToString());
    }
}
