using Google.Protobuf;

namespace ActorCluster.Workflows;

/// <summary>
/// Hides the texts of errors from a caller with the reader role, because an exception can quote a connection string or a customer's data. The
/// classes of the exceptions stay visible, and so does the reason of a termination, which comes from its caller.
/// </summary>
static class ReaderViews
{
    public const string Hidden = "The text is hidden from a token with the role reader.";

    /// <summary>Returns a copy of a reply or a state that has no such text in any message inside it.</summary>
    public static IMessage Of(IMessage message)
    {
        var copy = message.Descriptor.Parser.ParseFrom(message.ToByteString());
        Hide(copy);
        return copy;
    }

    static void Hide(object? value)
    {
        switch (value)
        {
            case Entry { Type: EntryType.Ended, Status: Status.Terminated }:
                break;
            case Error error:
                (error.Message, error.Detail) = (Hidden, "");
                Hide(error.Inner);
                break;
            case InstanceState state:
                // The journal has errors too. A reader gets its entries through the history.
                state.ShortJournal = ByteString.Empty;
                if (state is { Reason.Length: > 0, Status: not (Status.Running or Status.Terminated) }) state.Reason = Hidden;
                break;
            case IMessage message:
                foreach (var field in message.Descriptor.Fields.InDeclarationOrder()) Hide(field.Accessor.GetValue(message));
                break;
            case IEnumerable<IMessage> messages:
                foreach (var message in messages) Hide(message);
                break;
        }
    }
}
