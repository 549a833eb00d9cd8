import { useState } from "react";

/** The state of a sign-in form. Signing in changes nothing in the cluster, so it is not an action. */
export function useSignIn<Input>(signIn: (input: Input) => Promise<unknown>) {
  const [state, setState] = useState<{ isPending: boolean; error: Error | null }>({ isPending: false, error: null });
  const submit = (input: Input) => {
    if (state.isPending) return;
    setState({ isPending: true, error: null });
    signIn(input).then(
      () => setState({ isPending: false, error: null }),
      (error: Error) => setState({ isPending: false, error }),
    );
  };
  return { ...state, submit };
}
