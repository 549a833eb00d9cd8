// A chat with private rooms. A room is a key of the topic chat-messages, and server.mjs decides who may use it.
import { StrictMode, useEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { connectRecords } from "vitrine/browser";
import { useFeed } from "vitrine/react";

const PAGE_SIZE = 20;

// Another tab can switch the user, so the page shows the user of its latest token.
let showUser;

// It connects at first use, which is after sign-in.
const cluster = connectRecords(document.querySelector("meta[name=cluster]").content, {
  async token() {
    const granted = await backend("/token");
    showUser(granted.user);
    return granted;
  },
});

async function backend(path, parameters) {
  const response = await fetch(`${path}?${new URLSearchParams(parameters)}`, { method: "POST" });
  if (!response.ok) throw new Error("That did not work. A name has up to 30 letters, digits, _ and -.");
  return response.json();
}

function App() {
  const [user, setUser] = useState();
  useEffect(() => {
    showUser = setUser;
    void backend("/session").then((session) => setUser(session.user));
  }, []);
  const signIn = async (name) => {
    await backend("/sign-in", { name });
    await cluster.renewToken();
  };
  return (
    <>
      <header>
        <h1>Chat</h1>
        {user && <Status key={user} user={user} />}
        <Line label="Your name" action={user ? "Switch user" : "Sign in"} onSubmit={signIn} />
      </header>
      {user && <Rooms key={user} user={user} />}
    </>
  );
}

// The token reads only this user's key, so no filter is needed.
const useInvitations = () => useFeed(cluster, "chat-invitations", { from: -100 });

function Status({ user }) {
  const { isCurrent, staleReason } = useInvitations();
  return (
    <span role="status">
      {user}: {isCurrent ? "live" : staleReason}
    </span>
  );
}

function Rooms({ user }) {
  const rooms = useInvitations().records.map(({ value }) => value);
  const [open, setOpen] = useState();
  return (
    <main>
      <nav aria-label="Rooms">
        {rooms.map((room) => (
          <button key={room.id} aria-current={room.id === open?.id} onClick={() => setOpen(room)}>
            {room.title}
          </button>
        ))}
        <Line label="New room" action="Create" onSubmit={async (name) => setOpen(await backend("/rooms", { name }))} />
      </nav>
      {open ? <Room key={open.id} room={open} user={user} /> : <p>Create a room, or wait for an invitation.</p>}
    </main>
  );
}

function Room({ room, user }) {
  // The token may not have a new room yet. The client then renews it and retries.
  const feed = useFeed(cluster, "chat-messages", { filter: { key: room.id }, from: -PAGE_SIZE, keep: 500 });
  return (
    <section aria-label={room.title} aria-busy={feed.staleReason === "loading"}>
      <header>
        <h2>{room.title}</h2>
        <Line label="User" action="Invite" onSubmit={(name) => backend("/invitations", { name, room: room.id })} />
      </header>
      <div className="log">
        <ol>
          {feed.records.map(({ partition, offset, sender, value }) => (
            <li key={`${partition}-${offset}`} className={sender === user ? "own" : undefined}>
              <b>{sender ?? "System"}</b> {String(value)}
            </li>
          ))}
        </ol>
        {feed.hasEarlier && (
          <button disabled={feed.isLoadingEarlier} onClick={() => feed.loadEarlier(PAGE_SIZE)}>
            Load earlier messages
          </button>
        )}
      </div>
      {feed.error && <p role="alert">{feed.error.detail}</p>}
      <Line
        label="Message"
        action="Send"
        onSubmit={(value) => cluster.produce("chat-messages", { key: room.id, value })}
      />
    </section>
  );
}

/** A text field that is ready for the next text at once, and shows the one that failed. */
function Line({ label, action, onSubmit }) {
  const [error, setError] = useState();
  const submit = (event) => {
    event.preventDefault();
    const text = event.target.elements.text.value;
    event.target.reset();
    setError();
    onSubmit(text).catch(({ message }) => setError(`"${text}": ${message}`));
  };
  return (
    <form onSubmit={submit}>
      <input name="text" aria-label={label} placeholder={label} autoComplete="off" required />
      <button>{action}</button>
      {error && <p role="alert">{error}</p>}
    </form>
  );
}

createRoot(document.querySelector("#app")).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
