using System.Text.Json;
using ActorCluster.Calls;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.DeadLetters;

/// <summary>Prepares dead letters for operators. They get no request context, which can have a caller's credentials.</summary>
static class DeadLetterViews
{
    /// <summary>Returns a page of letters without their arguments and exceptions.</summary>
    public static DeadLetterPage PageOf(IRowReader rows, HashRange range, ListDeadLetters list)
    {
        var after = DeadLetterId.TryParse(list.After, out var id) ? id : default;
        var letters = DeadLetterQueue.Read(rows, range, after)
            .Where(letter => (list.Kind.Length == 0 || letter.Kind == list.Kind) && (list.Identity.Length == 0 || letter.Identity == list.Identity));
        return PageOf(letters, list.Limit);
    }

    /// <summary>Returns the first page of some letters.</summary>
    public static DeadLetterPage PageOf(IEnumerable<DeadLetter> letters, uint limit)
    {
        var (page, bytes) = (new DeadLetterPage(), 0);
        foreach (var letter in letters)
        {
            if (page.Letters.Count == limit || bytes >= DeadLetterClient.MaxPageBytes)
            {
                page.Next = page.Letters[^1].Id;
                break;
            }

            (letter.MessageBytes, letter.Message, letter.Context) = ((uint)letter.Message.Length, ByteString.Empty, ByteString.Empty);
            if (letter.Failure is { } failure) failure.Exception = null;
            page.Letters.Add(letter);
            bytes += letter.CalculateSize();
        }

        return page;
    }

    /// <summary>Returns a letter with its arguments as JSON, if they are JSON or a protobuf message that this node knows.</summary>
    public static DeadLetter DetailsOf(DeadLetter letter, GrainKinds kinds) => new(letter)
    {
        MessageBytes = (uint)letter.Message.Length,
        MessageJson = JsonOf(letter.MessageType, letter.Message, kinds),
        Context = ByteString.Empty,
    };

    /// <summary>Returns a message's arguments as JSON, or an empty string if this node cannot read them.</summary>
    public static string JsonOf(string type, ByteString bytes, GrainKinds kinds)
    {
        try
        {
            if (kinds.ReadMessage(type, bytes) is { } message)
                return new JsonFormatter(JsonFormatter.Settings.Default.WithTypeRegistry(kinds.Types)).Format(message);
            var arguments = CallSignature.Split(bytes).Arguments;
            using var json = JsonDocument.Parse(arguments.Memory);
            return arguments.ToStringUtf8();
        }
        catch (Exception e) when (e is JsonException or InvalidProtocolBufferException or InvalidOperationException or InvalidDataException)
        {
            // Unreadable arguments may be the very reason for the dead letter. The operator still gets their bytes.
            return "";
        }
    }
}
