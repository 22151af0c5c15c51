using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;
using Microsoft.SemanticKernel.ChatCompletion;
using NodaTime;
using NodaTime.Serialization.SystemTextJson;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>The types of popular libraries are stored as those libraries serialize them.</summary>
[Collection(nameof(LibraryTests))]
[CollectionDefinition(nameof(LibraryTests), DisableParallelization = true)] // A registration replaces the codecs of all tests.
public sealed class LibraryTests
{
    [Fact]
    public void A_conversation_with_tool_results_survives()
    {
        var call = new FunctionCallContent("1", "weather", new Dictionary<string, object?> { ["city"] = "Oslo", ["days"] = 2 });
        List<ChatMessage> messages =
        [
            new(ChatRole.User, "hi") { AdditionalProperties = new() { ["tenant"] = 7 }, RawRepresentation = new object() },
            new(ChatRole.User, [new DataContent(new byte[] { 1, 2 }, "image/png"), new UriContent("https://example.com/a.png", "image/png")]),
            new(ChatRole.Assistant, [call, new UsageContent(new() { InputTokenCount = 3 })]),
            new(ChatRole.Tool, [new FunctionResultContent("1", "sunny"), new FunctionResultContent("2", JsonElement.Parse("[1]"))]),
            new(ChatRole.Tool, [new FunctionResultContent("3", new Weather(21)), new FunctionResultContent("4", new { Rain = true })]),
            new(ChatRole.Tool, [new FunctionResultContent("5", null) { Exception = new InvalidOperationException() }]),
        ];
        HasSameJson(messages, value => JsonSerializer.Serialize(value));
        HasSameJson(new ChatResponse(messages) { FinishReason = ChatFinishReason.Stop }, value => JsonSerializer.Serialize(value));
    }

    [Fact]
    public void A_chat_history_survives()
    {
        var history = new ChatHistory("Be brief.");
        history.AddUserMessage("hi");
        history.AddMessage(AuthorRole.Assistant, [new Microsoft.SemanticKernel.FunctionCallContent("weather", arguments: new() { ["days"] = 2 })]);
        history.AddMessage(AuthorRole.Tool, [new Microsoft.SemanticKernel.FunctionResultContent("weather", result: new Weather(21))]);
        HasSameJson(history, value => JsonSerializer.Serialize(value));
    }

    [Theory]
    [InlineData("\"cus_1\"")]
    [InlineData("""{"id":"cus_1","object":"customer","email":"a@example.com"}""")]
    public async Task A_payment_from_the_client_of_stripe_survives(string customer)
    {
        var response = $$"""
            {"id":"pi_1","object":"payment_intent","amount":500,"created":1700000000,"metadata":{"order":"7"},"customer":{{customer}},"new":1}
            """;
        var client = new Stripe.StripeClient("sk_test_1", httpClient: new ScriptedStripe(response));
        var payment = await client.V1.PaymentIntents.GetAsync("pi_1");
        HasSameJson(payment, value => $"{value.ToJson()} {value.CustomerId} {value.Customer?.Email}");
        HasSameJson(new Stripe.PaymentIntent { Id = "pi_2", Created = DateTime.UtcNow, CustomerId = "c" }, value => value.ToJson());
        HasSameJson(new Stripe.StripeList<Stripe.PaymentIntent> { Data = [payment], HasMore = true }, value => value.ToJson());
    }

    [Fact]
    public void A_set_of_value_objects_ignores_the_hash_codes_of_another_process() =>
        Assert.True(ReadState<HashSet<Sku>>("""[{"Code":"tea","_cachedHashCode":1}]""").Remove(new Sku("tea")));

    [Fact]
    public void Another_image_is_a_change_of_the_stored_members() => Assert.NotEqual(
        States.Encode(typeof(AIContent), new DataContent(new byte[] { 1 }, "image/png")).StoredMembers(),
        States.Encode(typeof(AIContent), new DataContent(new byte[] { 2 }, "image/png")).StoredMembers());

    [Fact]
    public void One_registration_covers_every_use_of_a_type()
    {
        Assert.Contains("GrainJson.Register", Rejection(new Foreign("a")), StringComparison.Ordinal);
        GrainJson.Register<Foreign>(JsonSerializerOptions.Web);
        GrainJson.Register<Foreign>(JsonSerializerOptions.Web);
        GrainJson.Register(NodaConverters.CreateDateTimeZoneConverter(DateTimeZoneProviders.Tzdb));

        const string Expected = """{"Other":{"name":"a"},"Zone":"Europe/Oslo"}""";
        var meeting = new Meeting(new Foreign("a"), DateTimeZoneProviders.Tzdb["Europe/Oslo"]);
        Assert.All(Enum.GetValues<Purpose>(), purpose =>
            Assert.Equal(Expected, Encoding.UTF8.GetString(GrainJsonAttribute.SerializerOf(null, purpose).Write(typeof(Meeting), meeting))));
        Assert.Same(meeting.Zone, GrainFormat.ParseJson<Meeting>(Expected).Zone);
        Assert.Throws<InvalidOperationException>(() => GrainJson.Register<DateTimeZone>(JsonSerializerOptions.Web));
    }

    static void HasSameJson<T>(T value, Func<T, string> write)
    {
        Assert.Equal(write(value), write(Copy(value)));
        Assert.Equal(write(value), write((T)States.Read(typeof(T), States.Write(typeof(T), value))!));
    }

    sealed record Weather(int Degrees);

    sealed record Meeting(Foreign Other, DateTimeZone Zone);

    sealed record Foreign(string Name)
    {
        internal Stream Connection { get; } = new MemoryStream(Guid.NewGuid().ToByteArray());
    }

    sealed class Sku(string code) : CSharpFunctionalExtensions.ValueObject
    {
        public string Code { get; } = code;

        protected override IEnumerable<object> GetEqualityComponents() => [Code];
    }

    sealed class ScriptedStripe(string response) : Stripe.IHttpClient
    {
        public Task<Stripe.StripeResponse> MakeRequestAsync(Stripe.StripeRequest request, CancellationToken cancellationToken = default) =>
            Task.FromResult(new Stripe.StripeResponse(System.Net.HttpStatusCode.OK, new HttpResponseMessage().Headers, response));

        public Task<Stripe.StripeStreamedResponse> MakeStreamingRequestAsync(
            Stripe.StripeRequest request, CancellationToken cancellationToken = default) => throw new NotSupportedException();
    }
}
