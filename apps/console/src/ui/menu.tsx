"use client";
/**
 * A button that opens a menu. The menu's code is large, so it is loaded when the user is about to open the first one.
 */
import { type ComponentType, type ReactNode, useState } from "react";
import { buttonClasses } from "./button";

export interface MenuProps {
  label: string;
  trigger: ReactNode;
  header?: ReactNode;
  items: readonly { label: string; icon?: ReactNode; onSelect: () => void }[];
}

const load = () => import("./open-menu");

export function Menu(props: MenuProps) {
  const [Opened, setOpened] = useState<ComponentType<MenuProps> | null>(null);
  const { label, trigger } = props;
  if (Opened !== null) return <Opened {...props} />;
  return (
    <button
      type="button"
      aria-label={label}
      aria-haspopup="menu"
      aria-expanded={false}
      className={buttonClasses("ghost", "sm")}
      onPointerEnter={() => void load()}
      onFocus={() => void load()}
      onClick={() => void load().then(({ OpenMenu }) => setOpened(() => OpenMenu))}
    >
      {trigger}
    </button>
  );
}
