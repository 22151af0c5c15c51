using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface IManuscript : IGrain
{
    Task Write(string text);

    Task<string> Read();

    Task CopyFrom(string other);

    Task SendTo(string other);
}

public sealed class ManuscriptGrain : Grain<ManuscriptGrain.Page>, IManuscript
{
    public Task Write(string text)
    {
        State.Text = text;
        return Task.CompletedTask;
    }

    public Task<string> Read() => Task.FromResult(State.Text);

    public async Task CopyFrom(string other) => State.Text = await Grains.Manuscript(other).Read();

    public Task SendTo(string other)
    {
        Send(to => to.Manuscript(other).Write(State.Text));
        return Task.CompletedTask;
    }

    public sealed class Page
    {
        public string Text { get; set; } = "";
    }
}

public sealed class TextSizeTests : RuleTest
{
    [Fact]
    public void Text_that_fits_as_UTF8_can_be_passed_stored_returned_and_sent() => Run(AddKind, async () =>
    {
        var text = string.Concat(Enumerable.Repeat("я世😀", 100_000));
        await Client.Once("key").Manuscript("a").Write(text);
        await Client.Once("key").Manuscript("a").Write(text);
        await Client.Manuscript("b").CopyFrom("a");
        await Client.Manuscript("b").SendTo("c");
        await Delay(2000);

        Assert.Equal(text, await Client.Manuscript("c").Read());
    });

    [Fact]
    public void Only_an_argument_and_the_reply_to_a_handler_keep_the_bytes_that_earlier_releases_hash()
    {
        List<string> sent = [];
        Options = Options with { Tamper = (request, response) => Note(request.GrainRequest?.Call.Message, response.GrainReply?.Message) };
        Run(AddKind, async () =>
        {
            await Client.Manuscript("a").Write("я");
            await Client.Manuscript("b").CopyFrom("a");
            await Client.Manuscript("b").Read();
        });

        Assert.Equal([@"\u044F", @"\u044F", "a", "я"], sent);

        void Note(Google.Protobuf.ByteString? argument, Google.Protobuf.ByteString? reply)
        {
            if (reply is not null && (argument?.ToStringUtf8() + reply.ToStringUtf8()).Split('"') is [_, var text, _]) sent.Add(text);
        }
    }

    static GrainKinds AddKind(GrainKinds kinds) => kinds.Add<ManuscriptGrain>("manuscript");
}
